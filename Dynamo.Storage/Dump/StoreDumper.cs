using Dynamo.Core.Backup;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Store;

namespace Dynamo.Storage.Dump;

/// <summary>Writes the readable records, hints and set-aside records of a stopped node as a <see cref="StoreDump"/>.</summary>
internal sealed class StoreDumper(Stream to, CancellationToken cancellation)
{
    private const int PageBytes = 256 << 10;
    private const int MaxReasons = 5;

    private readonly List<string> _reasons = [];
    private long _damaged;

    /// <exception cref="StoreException">The store cannot be opened, or the disk fails. The dump is then cut short.</exception>
    public void Dump(string dataDir)
    {
        try
        {
            using var store = new StoppedStore(dataDir, NoteDamage);
            var source = store.Open();
            var header = HeaderOf(source.State, store.OrNull(() => source.NamedValues().ToDictionary()) ?? []);
            StoreDump.WriteFrame(to, header.ToBytes());
            StoreDump.WriteFrame(to, WriteRecords(source, header.Records).ToBytes());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or MalformedBytesException)
        {
            throw new StoreException($"the folder {dataDir} cannot be read: {e.Message}", e);
        }
    }

    private static DumpHeader HeaderOf(StoreState state, Dictionary<string, byte[]> values) => new(
        state.Owner.Cluster,
        state.Owner.Node,
        state.Id,
        state.Figures.Keys + state.Figures.Hints,
        values.GetValueOrDefault("cluster"),
        values.GetValueOrDefault(SectionCodec.LinksName));

    private DumpSummary WriteRecords(IStoreSource source, long expected)
    {
        var page = new ByteWriter(PageBytes);
        var scratch = new ByteWriter();
        var (records, hints, setAside) = (0L, 0L, 0L);
        foreach (var (key, record) in source.Records((reason, _) => NoteDamage(reason)))
        {
            cancellation.ThrowIfCancellationRequested();
            if (record.Versions.Committed() is { IsEmpty: false } committed)
                new BackupItem(key.Key, committed).Write(page, scratch);
            records++;
            if (key.HintFor == RecordKey.SetAside) setAside++;
            else if (key.HintFor is not null) hints++;
            if (page.Length >= PageBytes) Send(page);
        }
        if (page.Length > 0) Send(page);
        StoreDump.WriteFrame(to, []);
        if (records < expected && _damaged == 0) NoteDamage($"{expected - records} records that the store counts are missing");
        return new DumpSummary(records, hints, setAside, _damaged, _reasons);
    }

    private void Send(ByteWriter page)
    {
        StoreDump.WriteFrame(to, page.Written);
        page.Clear();
    }

    private void NoteDamage(string reason)
    {
        cancellation.ThrowIfCancellationRequested();
        if (++_damaged <= MaxReasons) _reasons.Add(reason);
    }
}
