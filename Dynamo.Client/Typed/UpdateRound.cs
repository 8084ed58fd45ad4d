using Dynamo.Client.Timing;
using Dynamo.Client.Turns;

namespace Dynamo.Client.Typed;

/// <summary>One get of a key, the changes of one or more updates in order, and one conditional put.</summary>
/// <param name="leader">The call that makes the requests.</param>
/// <param name="turn">The settings of those requests.</param>
/// <param name="queues">Where the leader has the key's turn, and other updates wait. Null: the key has no queue.</param>
internal sealed class UpdateRound<T>(UpdateCall<T> leader, RequestSettings turn, KeyTurns? queues)
{
    // A larger value gets a put of its own, because it may be refused as too large.
    private const int MaxSharedBytes = 256 << 10;

    // The share of the timeout after which no further function runs.
    private const double MaxTimeShare = 0.1;

    private readonly DynamoBucket<T> _bucket = leader.Update.Bucket;
    private readonly DynamoKey _key = leader.Update.Bucket.Key(leader.Update.Key);
    private readonly ClientClock _clock = leader.Update.Clock;
    private readonly List<Decision> _decisions = [];
    private TimeSpan _began;

    // A later call may have begun after a write that the get has not seen.
    private long _lastCallBeforeGet;

    /// <summary>The settings of requests in the key's turn.</summary>
    public RequestSettings Turn => turn;

    /// <summary>The key as it is stored.</summary>
    public GetResult Read { get; private set; } = null!;

    /// <summary>The number of updates that have changed the value so far.</summary>
    public int Changes { get; private set; }

    /// <summary>What the operations of a ledger share. Null: none has been prepared.</summary>
    public LedgerRound? Ledger { get; set; }

    /// <returns>The leader's outcome, or the failure of a put that has had no effect.</returns>
    public async Task<DynamoResult<UpdateOutcome<T>>> RunAsync(bool takesOthers = true)
    {
        _began = _clock.Now;
        _lastCallBeforeGet = queues?.LastNumberOf(_key) ?? long.MaxValue;
        var fresh = RequestSettings.Fresh(_bucket.WithDemand(turn));
        Read = await _bucket.Client.GetAsync(_key, fresh, leader.Cancellation).ConfigureAwait(false);
        var others = takesOthers && !IsLarge(Read) ? queues?.Take(leader) ?? [] : [];
        DynamoException? failure;
        try
        {
            failure = await DecideAndPutAsync([leader, .. others.Cast<UpdateCall<T>>()]).ConfigureAwait(false);
        }
        finally
        {
            queues?.GiveBack(_key, others);
        }
        if (leader.Outcome is { } outcome) return await outcome.ConfigureAwait(false);
        // Another caller's change may have passed a lower limit of the cluster.
        if (failure is DynamoBadRequestException && Changes > 1)
            return await new UpdateRound<T>(leader, turn, queues).RunAsync(takesOthers: false).ConfigureAwait(false);
        return new(null, failure);
    }

    private static bool IsLarge(GetResult got) => got.Values is [{ Length: > MaxSharedBytes }, ..];

    private async Task<DynamoException?> DecideAndPutAsync(UpdateCall<T>[] calls)
    {
        var prepared = Array.ConvertAll(calls, call => call.Update.PrepareAsync(this));
        await Task.WhenAll(prepared).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var got = Read;
        var deadline = _clock.Now + ((turn.Timeout ?? _bucket.Client.Timeout) * MaxTimeShare);
        foreach (var (call, preparation) in calls.Zip(prepared))
        {
            if (call != leader && (IsLarge(got) || _clock.Now > deadline)) break;
            var decision = Decide(call, preparation, got);
            if (call != leader && decision.Change?.Bytes.Length > MaxSharedBytes) break;
            _decisions.Add(decision);
            if (decision.Change is not { } change) continue;
            Changes++;
            got = Read with { Values = [change.Bytes], Metadata = [] };
        }
        // A put that was sent keeps the turn until its response, because the next call's get must see it.
        var cancellation = queues is null ? leader.Cancellation : CancellationToken.None;
        var settings = PutSettings();
        var put = Changes == 0 ? null
            : await DynamoResult.OfAsync(PutAsync(got.Values[0], settings, cancellation)).ConfigureAwait(false);
        foreach (var decision in _decisions) Settle(decision, put, settings);
        return put?.Error;
    }

    private Decision Decide(UpdateCall<T> call, Task preparation, GetResult got)
    {
        var decision = new Decision(call, Changes);
        if (call == leader) Run(null);
        else ExecutionContext.Run(call.Context!, Run, null);
        return decision;

        void Run(object? unused)
        {
            try
            {
                call.Cancellation.ThrowIfCancellationRequested();
                preparation.GetAwaiter().GetResult();
                var decided = call.Update.DecideOn(got, this);
                // A caller that has cancelled meanwhile may have reused the memory of its value.
                call.Cancellation.ThrowIfCancellationRequested();
                (decision.Current, decision.Change) = decided;
            }
            catch (Exception e)
            {
                decision.Error = e;
            }
        }
    }

    private RequestSettings PutSettings() => KeptMetadata.WithExpiry(
        KeptMetadata.WithContent(turn, Read.Metadata), Read, leader.KeepsTtl, elapsed: _clock.Now - _began);

    private async Task<PutResult> PutAsync(ReadOnlyMemory<byte> value, RequestSettings settings, CancellationToken cancellation)
    {
        if (KeptMetadata.RemainingTtl(Read) <= _clock.Now - _began)
            throw new DynamoConditionException("the value has expired since it was read", Read.Context);
        return await _bucket.Client
            .PutIfUnchangedAsync(_key, value, Read.Context, _bucket.WithType(settings), cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>A call that gets no outcome has had no effect, and must run again.</summary>
    private void Settle(Decision decision, DynamoResult<PutResult>? put, RequestSettings settings)
    {
        var (call, isStored) = (decision.Call, put is { IsDone: true });
        var hasSeenAll = decision.EarlierChanges + (decision.Change is null ? 0 : 1) == Changes;
        // With the put's context, a caller could replace later callers' changes that it has never seen.
        var context = isStored && hasSeenAll ? put!.Value!.Context : Read.Context;
        var ttl = isStored ? KeptMetadata.TtlAfter(settings, put!.Value!.BucketTtl) : null;
        if (decision.Change is { } change)
        {
            var written = new Versioned<T>(true, change.Value, context, 1) { Ttl = ttl };
            if (isStored) call.End(new UpdateOutcome<T>(isWritten: true, written));
            if (put!.Error is not { MayHaveTakenEffect: true } unknown) return;
            call.Update.OnUnknownOutcome();
            call.Fail(unknown);
            return;
        }
        var restsOnGet = decision.EarlierChanges == 0 && call.Number <= _lastCallBeforeGet;
        if (!restsOnGet && !isStored) return;
        if (decision.Error is { } thrown)
        {
            call.Fail(thrown);
            return;
        }
        var seen = decision.EarlierChanges == 0 ? decision.Current! : decision.Current! with { Ttl = ttl };
        call.End(new UpdateOutcome<T>(isWritten: false, seen with { Context = context }));
    }

    /// <summary>What one update has made of the value: a change, a refusal or an exception.</summary>
    private sealed record Decision(UpdateCall<T> Call, int EarlierChanges)
    {
        public Versioned<T>? Current { get; set; }

        public Change<T>? Change { get; set; }

        public Exception? Error { get; set; }
    }
}
