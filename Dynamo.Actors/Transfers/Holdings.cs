using Dynamo.Actors.Storage;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Transfers;
using Dynamo.Core.Wire;

namespace Dynamo.Actors.Transfers;

/// <summary>A store as ownership handoff sees it: keys and digests, without values.</summary>
/// <param name="messageBytes">The limit of a page's keys, which travel in one message.</param>
internal sealed class Holdings(IStorageEngine engine, DamagedRecords damaged, int messageBytes) : IHoldings
{
    private const int PageKeys = 2000;

    // The records that an owner turns out to lack are read into memory.
    private const int PageRecordBytes = 4 << 20;

    public bool HasHints => engine.Figures.Hints > 0;

    public bool HasAny(Token first, Token last) => damaged.ScanSummaries(engine, new KeyRange(first, last), 1).Count > 0;

    public IReadOnlyList<KeySummary> Page(Token first, Token last, StorageKey? after) =>
        Bounded(damaged.ScanSummaries(engine, new KeyRange(first, last, after), PageKeys));

    public IReadOnlyList<KeySummary> PageOf(string bucket, StorageKey? after) =>
        Bounded(engine.ListKeys(KeyRange.All with { After = after }, StorageKey.EncodedStart(bucket, []), PageKeys));

    private IReadOnlyList<KeySummary> Bounded(IReadOnlyList<KeySummary> page)
    {
        var (keys, records) = (new ByteBudget(messageBytes), new ByteBudget(PageRecordBytes));
        return [.. page.TakeWhile(held => keys.TryTake(held.Key.Encoded.Length + 16) && records.TryTake(held.Bytes))];
    }
}
