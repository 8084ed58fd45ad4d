using Dynamo.Core.Ring;
using Dynamo.Core.Wire;
using Dynamo.Persistence.Format;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Breaks the rules of the persistence journal in the messages that a process receives.</summary>
internal static class JournalMutations
{
    private const int BytesSerializer = 4;

    public static object Apply(WireMutation mutation, object message) => (mutation, message) switch
    {
        (WireMutation.JournalsUseOneReplica, ClientBatch batch) => new ClientBatch([.. batch.Requests.Select(request =>
            request is { Quorum.IsMajority: true, Key.Bucket: "persistence" } ? request with { Quorum = new(R: 1, W: 1) } : request)]),
        (WireMutation.OldestEpochsWin, ClientReplies replies) => replies with
        {
            Replies = [.. replies.Replies.Select(reply =>
                reply is QueryReply page ? page with { Items = [.. page.Items.DistinctBy(SequenceNrOf)] } : reply)],
        },
        (WireMutation.ClaimsMissTails, ClientReplies replies) => replies with
        {
            Replies = [.. replies.Replies.Select(reply => reply is QueryReply { Items: [var head, ..] } page
                && head.SortKey.Span.SequenceEqual("head"u8) ? page with { Items = [head], ScannedTo = default } : reply)],
        },
        (WireMutation.SequencersForgetProgress, ClientBatch batch) => new ClientBatch([.. batch.Requests.Select(request =>
            request is PutRequest put && put.Key.Key.StartsWith("progress "u8) ? put with { IsDelete = true, Terms = null } : request)]),
        (WireMutation.SequencersMissChanges, FeedPolled polled) =>
            FeedMutations.Without(polled, key => key.Key.EndsWith("entity 3"u8)),
        (WireMutation.OrdersSeemRetired, ClientBatch batch) => Redirect(batch, "retired order", "sequencer"),
        (WireMutation.SequencersMissRestores, ClientBatch batch) => Redirect(batch, "format", "none", get => get.Quorum.Settles),
        (WireMutation.CutsNotStored, ClientBatch batch) => Redirect(batch, "cuts", "none"),
        (WireMutation.HeartbeatsSeemFresh, ClientReplies replies) => replies with
        {
            Replies = [.. replies.Replies.Select(reply => reply is GetReply { Values: [_] } got ? Freshen(got) : reply)],
        },
        (WireMutation.EventTimesDropped, ClientBatch batch) => ChangeEvents(batch, stored => stored with { Ticks = 0 }),
        (WireMutation.UnreadableEventsPass, ClientBatch batch) =>
            ChangeEvents(batch, stored => stored with { Payload = stored.Payload with { SerializerId = BytesSerializer } }),
        (WireMutation.RepairsKeepLaterEvents, ClientBatch batch) => ChangeBatches(batch, stored =>
            stored.IsOfRepair ? stored with { Last = stored.First } : stored),
        _ => message,
    };

    private static ClientBatch Redirect(ClientBatch batch, string from, string to, Func<GetRequest, bool>? selects = null) =>
        new([.. batch.Requests.Select(request =>
            request is GetRequest get && get.Key == KeyOf(from) && selects?.Invoke(get) != false
                ? get with { Key = KeyOf(to) } : request)]);

    private static StorageKey KeyOf(string key) => StorageKey.Of("persistence", System.Text.Encoding.UTF8.GetBytes(key));

    // Request ids rise, as the beats of a live sequencer do.
    private static GetReply Freshen(GetReply reply)
    {
        try
        {
            var heartbeat = SequencerHeartbeat.Decode(reply.Values[0]);
            if (heartbeat.Covered == 0) return reply;
            return reply with { Values = [(heartbeat with { Beat = reply.Id, Covered = reply.Id, LagMs = 0 }).Encode()] };
        }
        catch (MalformedBytesException)
        {
            return reply;
        }
    }

    private static ClientBatch ChangeEvents(ClientBatch batch, Func<StoredEvent, StoredEvent> change) => ChangeBatches(batch, stored =>
    {
        var list = EventList.Decode(stored.Events);
        return stored with { Events = (list with { Events = [.. list.Events.Select(change)] }).Encode() };
    });

    private static ClientBatch ChangeBatches(ClientBatch batch, Func<Batch, Batch> change) => new([.. batch.Requests.Select(request =>
        request is PutRequest { IsDelete: false, Key.SortKey.Length: > 19 } put && put.Key.Key.StartsWith("events "u8)
            ? put with { Value = change(Batch.Decode(put.Value)).Encode() } : request)]);

    private static string SequenceNrOf(QueriedItem item) =>
        Convert.ToHexString(item.SortKey.Span[..Math.Min(19, item.SortKey.Length)]);
}
