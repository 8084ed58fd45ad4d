using Akka.Actor;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Asks other actors on behalf of one actor, and sends it each outcome as a message. Unlike <see cref="Asking"/> it
/// needs no task or timer per request. Each request has its own reply address, which accepts one reply.
/// </summary>
internal sealed class Questions(ActorSystem system, IActorRef asker) : IDisposable
{
    private readonly IActorRefProvider _provider = ((ExtendedActorSystem)system).Provider;
    private readonly ReplyAddresses _addresses = ReplyAddresses.Of(system);
    private readonly List<ReplyRef> _refs = [];

    /// <param name="outcome">
    /// Maps the reply, or the failure (<see cref="AskTimeoutException"/> after the timeout), to the asker's message.
    /// </param>
    public void Ask(IActorRef target, object question, TimeSpan timeout, Func<object?, Exception?, object> outcome)
    {
        var request = new Request(target, timeout, system.Scheduler.MonotonicClock + timeout, outcome);
        var replyTo = new ReplyRef(_provider, _addresses.NextPath(), asker, request);
        _provider.RegisterTempActor(replyTo, replyTo.Path);
        _refs.Add(replyTo);
        target.Tell(question, replyTo);
    }

    /// <summary>Call periodically: fails requests that are past their deadline.</summary>
    public void TimePassed(TimeSpan now)
    {
        foreach (var replyTo in _refs) replyTo.FailIfDue(now);
        _refs.RemoveAll(replyTo => replyTo.IsComplete);
    }

    public void Dispose() => _refs.ForEach(replyTo => _provider.UnregisterTempActor(replyTo.Path));

    private sealed record Request(
        IActorRef Target, TimeSpan Timeout, TimeSpan Deadline, Func<object?, Exception?, object> Outcome);

    /// <summary>The sender of one request. The reply may arrive on any thread.</summary>
    private sealed class ReplyRef(IActorRefProvider provider, ActorPath path, IActorRef asker, Request request)
        : MinimalActorRef
    {
        private Request? _open = request;

        public override ActorPath Path => path;

        public override IActorRefProvider Provider => provider;

        public bool IsComplete => Volatile.Read(ref _open) is null;

        public void FailIfDue(TimeSpan now)
        {
            if (Volatile.Read(ref _open) is { } open && now >= open.Deadline)
                Complete(null, Asking.NoAnswer(open.Target, open.Timeout));
        }

        protected override void TellInternal(object message, IActorRef sender)
        {
            if (message is Status.Failure failure) Complete(null, failure.Cause);
            else Complete(message, null);
        }

        private void Complete(object? reply, Exception? failure)
        {
            if (Interlocked.Exchange(ref _open, null) is not { } open) return;
            provider.UnregisterTempActor(path);
            asker.Tell(open.Outcome(reply, failure), ActorRefs.NoSender);
        }
    }
}
