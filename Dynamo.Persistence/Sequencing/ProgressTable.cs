using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>
/// The <see cref="Progress"/> of each id in one generation. The items merge by maximum and follow the pointers, so a
/// replaced sequencer's late write is harmless. Only <see cref="GetAsync"/> may run concurrently.
/// </summary>
internal sealed class ProgressTable(IRecords records, long generation)
{
    private const int MaxCached = 100_000;

    // Each is at least the stored value.
    private readonly Dictionary<string, Progress> _cached = [];
    private readonly HashSet<string> _unsaved = [];

    public bool IsFull => _unsaved.Count >= MaxCached;

    public async ValueTask<Progress> GetAsync(string id) =>
        _cached.TryGetValue(id, out var cached) ? cached : (await LoadAsync(id).ConfigureAwait(false)).Progress;

    /// <summary>Call in the order of the pointers, once they are final.</summary>
    public void Advance(string id, Progress progress)
    {
        _cached[id] = progress.Max(_cached.GetValueOrDefault(id, Progress.None));
        _unsaved.Add(id);
    }

    public async Task SaveAsync()
    {
        await Concurrently.ForEachAsync(_unsaved, Records.Window, SaveAsync, CancellationToken.None).ConfigureAwait(false);
        _unsaved.Clear();
        if (_cached.Count >= MaxCached) _cached.Clear();
    }

    private async Task SaveAsync(string id)
    {
        var (stored, context) = await LoadAsync(id).ConfigureAwait(false);
        var value = stored.Max(_cached[id]).Encode(generation);
        await records.PutAsync(records.Layout.ProgressOf(id), value, context).ConfigureAwait(false);
    }

    private async Task<(Progress Progress, DynamoContext Context)> LoadAsync(string id)
    {
        var key = records.Layout.ProgressOf(id);
        var got = await records.GetAsync(key).ConfigureAwait(false);
        var progress = Progress.None;
        foreach (var sibling in StoredValue.DecodeAll(key, got, Progress.Decode))
        {
            if (sibling.Generation > generation) throw new SequencerReplacedException();
            if (sibling.Generation == generation) progress = progress.Max(sibling.Progress);
        }
        return (progress, got.Context);
    }
}

/// <summary>Another process has taken over as the sequencer.</summary>
internal sealed class SequencerReplacedException() : InvalidOperationException("another sequencer has taken over");
