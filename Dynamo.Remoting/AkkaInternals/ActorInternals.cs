using Akka.Actor;

namespace Dynamo.Remoting;

/// <summary>Actor operations that Akka.NET offers only through types that it marks as internal.</summary>
internal static class ActorInternals
{
    /// <summary>Whether more messages wait in the actor's mailbox.</summary>
    public static bool HasMessages(this IActorContext context) => ((ActorCell)context).HasMessages;

    /// <summary>The number of messages in the actor's mailbox.</summary>
    internal static int MessagesWaiting(this IActorContext context) => ((ActorCell)context).NumberOfMessages;

    /// <summary>Whether messages reach the actor without serialization.</summary>
    public static bool IsLocal(this IActorRef actor) => actor is IActorRefScope { IsLocal: true };

    /// <summary>Whether the reference is that of a local actor, running or stopped, and not just a path.</summary>
    public static bool HasMailbox(this IActorRef actor) => actor is ActorRefWithCell;

    /// <summary>The local actor system that created the reference, also for a reference to a remote actor.</summary>
    public static ActorSystem SystemOf(IActorRef actor) =>
        ((IInternalActorRef)actor).Provider.Guardian.Underlying.System;

    /// <summary>Whether a local actor has stopped for good. Unlike a watch, this needs no message.</summary>
    public static bool IsTerminated(IActorRef actor) => actor is ActorRefWithCell { Underlying.IsTerminated: true };

    /// <summary>The parent of all reply addresses: <c>/temp</c>.</summary>
    public static ActorPath TempRoot(ActorSystem system) => ((ExtendedActorSystem)system).Provider.TempContainer.Path;

    /// <summary>
    /// Sends a request whose first response completes <paramref name="response"/>. The reply address is released when
    /// that task completes, for whatever reason.
    /// </summary>
    /// <param name="replyTo">An unused child of <see cref="TempRoot"/>.</param>
    public static void Request<T>(IActorRef target, object message, ActorPath replyTo, TaskCompletionSource<T> response)
    {
        var provider = ((IInternalActorRef)target).Provider;
        var sender = new FutureActorRef<T>(response, replyTo, provider);
        provider.RegisterTempActor(sender, replyTo);
        response.Task.ContinueWith(
            _ => provider.UnregisterTempActor(replyTo),
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        sender.DeliverAsk(message, target);
    }
}
