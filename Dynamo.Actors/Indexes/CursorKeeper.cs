using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Actors.Indexes;

/// <summary>
/// Combines the positions of an index's owners into its one saved checkpoint, and publishes its completeness. A new owner resumes
/// at that checkpoint.
/// </summary>
/// <param name="setBuilt">Gives the register of completeness a value, if it still is the given one.</param>
internal sealed class CursorKeeper(DynamoClient client, FieldDefinition definition, Action<Register, string> setBuilt)
{
    private IndexCheckpoint? _stored;
    private (long WallMs, long Changes)? _synced;
    private long _voidBuild = -1;

    /// <summary>Of the whole range; null: unknown.</summary>
    public IndexCheckpoint? Position { get; private set; }

    /// <summary>Some slice has no position.</summary>
    public bool LacksOwner { get; private set; }

    /// <param name="saves">False: this node is the standby, and only learns the position.</param>
    public async Task StepAsync(IReadOnlyList<SliceReport> owners, bool saves, CancellationToken stop)
    {
        var store = await IndexStore.OpenAsync(client, definition, stop);
        var start = store.Beginning;
        if (Position?.Origin != start.Origin) (Position, _stored, _synced) = (null, null, null);
        Position = Position?.Under(store.Fill, store.WhyFilling is not null);
        if (store.WhyBlocked is not null || definition.IsRetiredIn(store.State)) return;
        if (start.Build <= _voidBuild)
        {
            if (start.Build == _voidBuild) setBuilt(store.Built, "");
            return;
        }
        var whole = SliceProgress.Combine(
            from owner in owners where owner.Position is not null select new SliceProgress(owner.Slices, owner.Position!), start);
        LacksOwner = whole is null;
        var changes = owners.Sum(owner => owner.Changes);
        if (saves && IsDue(whole, changes))
        {
            if (!await TrySaveAsync(store, whole)) return;
            _synced = (client.WallMs, changes);
        }
        Position = whole ?? Position ?? _stored;
        if (saves && _stored is { IsComplete: true } && _stored.Fill == store.Fill && store.WhyFilling is null && !store.IsBuilt)
            setBuilt(store.Built, $"{store.BuiltStart}{store.Fill}");
    }

    private bool IsDue(IndexCheckpoint? whole, long changes)
    {
        if (_synced is not var (syncedMs, known)) return true;
        if (whole is not null && (whole.Fill, whole.StateAt(client.WallMs)) != (_stored?.Fill, _stored?.StateAt(client.WallMs)))
            return true;
        if (whole is not null && whole.IsOverdueAfter(_stored, client.WallMs)) return true;
        // At multiples of the interval, so that the cursors of all indexes share commits.
        var intervalMs = (long)IndexCheckpoint.SaveInterval(changes != known).TotalMilliseconds;
        return client.WallMs / intervalMs != syncedMs / intervalMs;
    }

    /// <returns>False: the checkpoint has vanished, and perhaps entries with it, so the owners must start again.</returns>
    private async Task<bool> TrySaveAsync(IndexStore store, IndexCheckpoint? whole)
    {
        var (stored, got) = await store.ReadCheckpointAsync();
        if (stored is null && (_stored is not null || store.Built.Value.StartsWith(store.BuiltStart, StringComparison.Ordinal)))
        {
            (Position, _stored, _synced, _voidBuild) = (null, null, null, store.Built.Version);
            setBuilt(store.Built, "");
            return false;
        }
        // Another follower may have finished the build. The owners then resume at its checkpoint, once the register changes.
        if (whole is not null && (whole.IsComplete || stored is not { IsComplete: true }))
            await store.SaveAsync(stored = whole, got.Context);
        _stored = stored is null ? null : stored with { Fill = store.Fill };
        return true;
    }
}
