using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Dynamo.Core.Membership;
using Dynamo.Core.Requests;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>A put that waits for its turn. All times are on the scheduler's monotonic clock.</summary>
/// <param name="Deadline">Its client has given up by then.</param>
internal sealed record WaitingPut(PutRequest Request, IActorRef Client, TimeSpan Came, TimeSpan Deadline);

/// <summary>Decides which requests the node takes, and when: it refuses what it cannot take now, drops repeats, and lets puts with large values take turns.</summary>
internal sealed class RequestAdmission(
    RequestChecks checks, RecentWrites recentWrites, Replies replies, Capacity capacity, LargePuts largePuts, Relays relays, Listings listings, PutGathering gathering)
{
    private readonly Queue<WaitingPut> _waiting = [];

    public bool IsDraining { get; set; }

    /// <summary>Puts that have not begun.</summary>
    public IReadOnlyCollection<WaitingPut> Waiting => _waiting;

    public int InFlight => capacity.InFlight + gathering.Count + _waiting.Count + relays.Count + listings.Count;

    /// <summary>Takes the request, or refuses it. One that does not begin at once is left to <see cref="TryTakeWaiting"/>.</summary>
    /// <returns>Whether to begin it now.</returns>
    public bool MayBegin(ClientRequest request, IActorRef client, ClusterView view, TimeSpan now)
    {
        if (request is PutRequest again && (IsRepeated(again) || gathering.Has(again.WriteId))) return false;
        if (checks.Check(request, view) is { } bad)
        {
            replies.Add(client, bad);
            return false;
        }
        if (checks.CheckNode(request, view, IsDraining, InFlight, capacity.Limit) is { } refusal)
        {
            Refuse(client, request, refusal);
            return false;
        }
        // One that was passed on has waited at the first node.
        if (request is not PutRequest { IsLarge: true, IsForwarded: false } put) return true;
        _waiting.Enqueue(new WaitingPut(put, client, now, checks.DeadlineOf(put, now)));
        return false;
    }

    /// <summary>Takes the next waiting put that may begin now.</summary>
    public bool TryTakeWaiting(TimeSpan now, [NotNullWhen(true)] out WaitingPut? next)
    {
        while (_waiting.TryPeek(out next) && largePuts.MayBegin(next.Request.Value.Length, LargePuts.LimitOf(next.Came, next.Deadline), now))
        {
            _waiting.Dequeue();
            if (IsRepeated(next.Request)) continue;
            if (now < next.Deadline) return true;
            Refuse(next.Client, next.Request, new RequestFailed(next.Request.Id, FailureKind.Overloaded, "the put timed out in the queue and was not started"));
        }
        next = null;
        return false;
    }

    public bool IsRepeated(PutRequest put) => recentWrites.IsRepeated(put.WriteId, put.Id);

    public void Refuse(IActorRef client, ClientRequest request, RequestFailed refusal)
    {
        if (request is PutRequest put) recentWrites.Refused(put.WriteId, put.Id);
        replies.Add(client, refusal);
    }
}
