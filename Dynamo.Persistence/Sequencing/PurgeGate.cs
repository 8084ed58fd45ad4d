using Dynamo.Client;
using Dynamo.Core.Errors;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <inheritdoc cref="IPurgeGate"/>
internal sealed class PurgeGate(IRecords records, IEventFeed feed) : IPurgeGate
{
    private readonly EventOrder _order = new(records);
    private SequencerHeartbeat? _seen;

    // The progress in a backup may be ahead of its order, so a heartbeat counts only if a live sequencer has written it.
    public async Task<OrderStatus> GetStatusAsync()
    {
        var (heartbeat, _) = await _order.GetHeartbeatAsync().ConfigureAwait(false);
        var hasAdvanced = heartbeat is not null && heartbeat.HasAdvancedSince(_seen);
        _seen = heartbeat;
        return new(heartbeat is not null, hasAdvanced ? heartbeat?.Generation : null);
    }

    public async Task<bool> IsGivenUpAsync()
    {
        if (await _order.IsRetiredAsync(_seen).ConfigureAwait(false)) return true;
        try
        {
            await feed.ChangesAsync(DynamoWatch.Now, CancellationToken.None).FirstAsync().ConfigureAwait(false);
            return false;
        }
        catch (DynamoException e)
        {
            return e.Code == FailureCodes.NoFeed;
        }
    }

    public async Task<long> GetProgressAsync(string id, long generation)
    {
        var key = records.Layout.ProgressOf(id);
        var got = await records.GetAsync(key).ConfigureAwait(false);
        return StoredValue.DecodeAll(key, got, Progress.Decode).Where(stored => stored.Generation == generation)
            .Select(stored => stored.Progress.SequenceNr).DefaultIfEmpty().Max();
    }
}
