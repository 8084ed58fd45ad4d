using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>The content of a store that is copied into a new one. Indexes and counters are derived again.</summary>
internal interface IStoreSource
{
    /// <summary>Owner, commit number and sizes.</summary>
    StoreState State { get; }

    IEnumerable<(string Name, byte[] Value)> NamedValues();

    /// <summary>Each readable record and hint, once.</summary>
    /// <param name="skipped">Told the reason and the tokens of each record or key range that cannot be read.</param>
    IEnumerable<(RecordKey Key, Record Record)> Records(Action<string, KeyRange> skipped);
}

/// <summary>A store of the current format, which nobody writes to meanwhile.</summary>
internal sealed class BackendSource(IRowReader rows, StoreState state) : IStoreSource
{
    private const int PageRecords = 1000;

    public StoreState State => state;

    public IEnumerable<(string Name, byte[] Value)> NamedValues()
    {
        var (values, prefix) = (new List<(string, byte[])>(), RowKeys.NamedValue(""));
        rows.Scan(Table.Meta, prefix, RowKeys.PrefixEnd(prefix), (key, value) =>
        {
            values.Add((RowKeys.NameIn(key), value.ToArray()));
            return true;
        });
        return values;
    }

    public IEnumerable<(RecordKey Key, Record Record)> Records(Action<string, KeyRange> skipped)
    {
        foreach (var hintFor in state.Hints.Keys.Select(owner => (NodeId?)owner).Prepend(null))
            for (var page = Page(hintFor, null, skipped); page.Count > 0; page = Page(hintFor, page[^1].Key, skipped))
                foreach (var (key, record) in page) yield return (new RecordKey(key, hintFor), record);
    }

    private List<StoredRecord> Page(NodeId? hintFor, StorageKey? after, Action<string, KeyRange> skipped)
    {
        while (true)
        {
            try
            {
                return rows.ScanRecords(hintFor, KeyRange.All.First, KeyRange.All.Last, after, PageRecords);
            }
            catch (StoreException e) when (e is { Damaged: { } damaged, IsOfDisk: false })
            {
                // A placeholder ends a range whose keys are unknown.
                var first = damaged == StorageKey.At(damaged.Token) ? after?.Token ?? KeyRange.All.First : damaged.Token;
                skipped(e.Message, new KeyRange(first, damaged.Token));
                after = damaged;
            }
        }
    }
}
