using Akka.Event;
using Dynamo.Actors.Storage;
using Dynamo.Core.Links;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>
/// Sends the current record of each write in the node's journal to one data centre. A write that cannot be sent blocks no
/// other: it is left to tree comparison, for which the recovery point then waits.
/// </summary>
internal sealed class JournalShipper(LinkNode node, LinkChannel channel, long position)
{
    private const int PageEntries = 256;
    private const int MaxPagesInFlight = 16;
    private const int Attempts = 3;

    private (StoreId Id, long Gaps)? _store;

    public JournalCursor Cursor { get; private set; } = new(position);

    public long BacklogBytes => Math.Max(0, node.Engine.Journal.Head - Cursor.Confirmed);

    /// <summary>The store has committed or failed all writes that it had at a time.</summary>
    public void Flushed(TimeSpan at)
    {
        var (head, store) = (node.Engine.Journal.Head, (node.Engine.Store, node.Engine.Gaps.Generation));
        var overflows = BacklogBytes > node.Settings.Links.JournalBytes;
        if (overflows) node.Log.Warning(
            "the journal for {0} is full (dynamo.links.journal-bytes): tree comparison takes over", channel.Peer);
        if (overflows || store != _store || head < Cursor.Next)
        {
            var from = Cursor.From;
            if (_store is not null || overflows || head < Cursor.Next)
                Cursor = new JournalCursor(overflows ? head : Math.Min(head, Cursor.Confirmed));
            // Other replicas may still acknowledge a write whose commit has failed here.
            Cursor.Disown(_store is null || _store == store ? node.Now : node.Now + node.Settings.Request.Timeout);
            Cursor.Disown(from ?? default);
            _store = store;
        }
        Cursor.Mark(at, head);
        Pump();
    }

    /// <param name="minBytes">A smaller backlog waits for the next call, so that batches stay large.</param>
    public void Pump(int minBytes = 1)
    {
        var (journal, cursor) = (node.Engine.Journal, Cursor);
        while (channel.IsReady && cursor.PagesInFlight < MaxPagesInFlight && journal.Head - cursor.Next >= minBytes)
        {
            var page = Read(cursor.Next);
            if (page.HasHole) cursor.Disown(node.Now);
            cursor.Sending(page.End);
            node.Run(ShipAsync(page, cursor));
        }
    }

    private JournalPage Read(long from)
    {
        try
        {
            return node.Engine.Journal.Read(from, PageEntries);
        }
        catch (Exception e) when (LinkNode.IsTransient(e))
        {
            node.Failures.Note("reading the journal", e);
            return new JournalPage([], node.Engine.Journal.Head, HasHole: true);
        }
    }

    private async Task ShipAsync(JournalPage page, JournalCursor cursor)
    {
        var writes = page.Entries.Where(entry => channel.Carries(entry.Key.Key)).GroupBy(e => e.Key, e => e.Dot).ToArray();
        for (var (next, failures) = (0, 0); next < writes.Length;)
        {
            if (channel.IsClosed || cursor != Cursor) return;
            if (channel.IsReady)
            {
                var (batch, taken) = BatchOf(writes[next..]);
                var refused = await LinkNode.OrDefaultAsync(PushAsync(batch));
                if (refused is not null || ++failures == Attempts)
                {
                    if (refused != 0 || batch.Count < taken) cursor.Disown(node.Now);
                    (next, failures) = (next + taken, 0);
                    continue;
                }
            }
            await node.PauseAsync(node.Settings.Links.Interval);
        }
        // A page with nothing to send must not recurse into the pump.
        await node.InTurn(Task.CompletedTask);
        cursor.Sent(page.End);
        Pump(minBytes: 32 * PageEntries);

        async Task<int?> PushAsync(List<KeySet> batch) => (await channel.PushAsync(batch)).Count;
    }

    // A record lacks its write if handoff has taken the write elsewhere.
    private (List<KeySet> Batch, int Taken) BatchOf(IGrouping<RecordKey, Dot>[] writes)
    {
        var (batch, room, taken) = (new List<KeySet>(), new ByteBudget(channel.BatchBytes), 0);
        foreach (var dots in node.Engine.Preloading(writes, write => new(write.Key)))
        {
            if (node.Damaged.TryRead(node.Engine, dots.Key) is { Versions: var set } && dots.All(set.Clock.Covers))
            {
                if (!room.TryTake(RecordSizes.Of(dots.Key.Key, set))) break;
                batch.Add(new KeySet(dots.Key.Key, set));
            }
            taken++;
        }
        return (batch, taken);
    }
}
