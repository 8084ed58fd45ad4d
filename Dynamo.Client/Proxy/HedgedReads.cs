using Dynamo.Core.Calls;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>Tracks gets in start order, and picks the slow ones that <see cref="Hedging"/> lets go twice.</summary>
internal sealed class HedgedReads(DynamoClientOptions options)
{
    private readonly Hedging _hedging = new(options.HedgeBudget, options.AttemptTimeout);

    // Holds ids, not calls, so that the value of a completed get can be collected.
    private readonly Queue<(long Attempt, TimeSpan Began)> _begun = [];

    /// <summary>Whether <see cref="Take"/> must be called again.</summary>
    public bool HasPending => _begun.Count > 0;

    public void Began(Call call)
    {
        if (options.HedgeBudget > 0 && IsHedged(call) && call.Open is { } first) _begun.Enqueue((first.Id, call.Began));
    }

    public void Answered(Call call, TimeSpan now)
    {
        if (IsHedged(call)) _hedging.Answered(now - call.Began);
    }

    /// <summary>The gets to send to a second node now.</summary>
    /// <param name="attempts">The attempts in flight, by id.</param>
    /// <param name="now">On the scheduler's monotonic clock.</param>
    public IEnumerable<Call> Take(IReadOnlyDictionary<long, Attempt> attempts, TimeSpan now)
    {
        while (_begun.TryPeek(out var first))
        {
            var isOpen = attempts.TryGetValue(first.Attempt, out var attempt);
            if (isOpen && now - first.Began < _hedging.Delay) yield break;
            _begun.Dequeue();
            if (isOpen && _hedging.TrySpend()) yield return attempt!.Call;
        }
    }

    // The pages of a bulk job are slow at any node.
    private static bool IsHedged(Call call) =>
        call.Request is GetRequest or GetPageRequest { Quorum: RequestSettings { Library.IsBulk: false } };
}
