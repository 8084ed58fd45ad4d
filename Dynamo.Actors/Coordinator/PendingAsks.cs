using Akka.Actor;

namespace Dynamo.Actors.Coordinator;

/// <summary>An ask has ended, with a response or with a failure such as <see cref="AskTimeoutException"/>.</summary>
internal sealed record AskCompleted(object Request, object? Response, Exception? Failure);

/// <summary>
/// Pipes the results of asks to an actor and runs their handlers in its turn. Results from before a restart find no
/// handler and are dropped.
/// </summary>
internal sealed class PendingAsks(IActorRef owner)
{
    private readonly Dictionary<object, Action<AskCompleted>> _handlers = new(ReferenceEqualityComparer.Instance);

    public IActorRef Owner => owner;

    /// <param name="request">Identifies the ask, by reference.</param>
    public void Await<T>(object request, Task<T> response, Action<T?, Exception?> handle)
    {
        _handlers.Add(request, completed => handle(completed.Response is T result ? result : default, completed.Failure));
        response.ContinueWith(
            task => owner.Tell(
                task.IsCompletedSuccessfully
                    ? new AskCompleted(request, task.GetAwaiter().GetResult(), null)
                    : new AskCompleted(request, null, task.Exception?.InnerException ?? new TaskCanceledException()),
                ActorRefs.NoSender),
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    public void Take(AskCompleted completed)
    {
        if (_handlers.Remove(completed.Request, out var handle)) handle(completed);
    }
}
