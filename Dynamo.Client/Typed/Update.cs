using Dynamo.Client.Timing;
using Dynamo.Core.Indexes;

namespace Dynamo.Client.Typed;

/// <summary>A value that an update wants to write, and its bytes.</summary>
internal sealed record Change<T>(T Value, ReadOnlyMemory<byte> Bytes);

/// <summary>
/// One caller's read, change and conditional put of a key. In a linearizable bucket, the updates that wait for a key
/// share one <see cref="UpdateRound{T}"/> (docs/decisions/linearizable.md#updates-of-a-hot-key-combine).
/// </summary>
internal abstract class Update<T>(DynamoBucket<T> bucket, string key)
{
    public DynamoBucket<T> Bucket => bucket;

    public string Key => key;

    public ClientClock Clock { get; } = bucket.Client.Clock;

    /// <summary>Only updates of an equal family share a round. Null: this one shares none.</summary>
    protected abstract object? Family { get; }

    /// <summary>Makes the update's own requests, after the round's get and beside those of its other updates.</summary>
    public virtual Task PrepareAsync(UpdateRound<T> round) => Task.CompletedTask;

    /// <summary>The put with the update's last change may have taken effect, or may still do so.</summary>
    public virtual void OnUnknownOutcome()
    {
    }

    /// <param name="got">The round's get, with the changes of its earlier updates.</param>
    /// <param name="round">The round.</param>
    /// <returns>What the update has seen, and its change. Null: it declines.</returns>
    public (Versioned<T> Current, Change<T>? Change) DecideOn(GetResult got, UpdateRound<T> round)
    {
        var current = bucket.Resolved(key, got);
        var change = Decide(current, round);
        if (change is not null && (WhyHides(got) ?? bucket.WhyAlters(got, change.Bytes)) is { } reason)
            throw new NotSupportedException($"{bucket.Subject(key)}: {reason}");
        return (current, change);
    }

    /// <param name="settings">Overrides of the bucket's options for each request.</param>
    /// <param name="keepsTtl">The expiry stays exactly.</param>
    /// <param name="conflicts">Repeats a round that has lost a race.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public async Task<UpdateOutcome<T>> RunAsync(
        RequestSettings? settings, bool keepsTtl, Conflicts conflicts, CancellationToken cancellation)
    {
        settings ??= RequestSettings.Default;
        // Only one put of a linearizable key can succeed at a time, and each other one would cost a round.
        var client = bucket.Client.IsLinearizable(bucket.Name) ? bucket.Client.Undecorated : null;
        var own = new UpdateCall<T>(this, client is null ? null : KindOf(settings, keepsTtl), keepsTtl, cancellation);
        var rounds = client is null
            ? TryRoundsAsync(settings)
            : client.InTurnAsync(bucket.Key(key), own, TryRoundsAsync, settings, cancellation).WaitAsync(cancellation);
        return (await rounds.ConfigureAwait(false)).OrThrow();

        Task<DynamoResult<UpdateOutcome<T>>> TryRoundsAsync(RequestSettings turn) =>
            conflicts.TryRunAsync(() => new UpdateRound<T>(own, turn, client?.Turns).RunAsync());
    }

    /// <returns>Null: the update declines.</returns>
    protected abstract Change<T>? Decide(Versioned<T> current, UpdateRound<T> round);

    /// <returns>Null: the update shares no round.</returns>
    private object? KindOf(RequestSettings settings, bool keepsTtl)
    {
        var runsAlone = Family is null || ExecutionContext.IsFlowSuppressed() || settings.WaitFor != DatacenterWait.None;
        return runsAlone ? null : (bucket.WithType(settings), keepsTtl, Family);
    }

    private string? WhyHides(GetResult got) => bucket.Client.State is { } state
        ? bucket.StoredNames?.WhyHides(IndexGeneration.DeclaredIn(state, bucket.Name), got.Values)
        : null;
}

/// <summary>The update of <see cref="DynamoBucket{T}.UpdateIfAsync"/> and its siblings.</summary>
internal sealed class PlainUpdate<T>(DynamoBucket<T> bucket, string key, Func<T?, bool> condition, Func<T?, T> mutate)
    : Update<T>(bucket, key)
{
    protected override object Family => typeof(PlainUpdate<T>);

    public Task<UpdateOutcome<T>> RunAsync(RequestSettings? settings, bool keepsTtl, int maxTries, CancellationToken cancellation) =>
        RunAsync(settings, keepsTtl, new Conflicts(Clock, cancellation) { MaxTries = maxTries }, cancellation);

    protected override Change<T>? Decide(Versioned<T> current, UpdateRound<T> round)
    {
        if (!condition(current.Value)) return null;
        var next = mutate(current.Value);
        return new(next, Bucket.Encoded(next));
    }
}
