using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Breaks the rules of the persistence journal in the messages that a process receives.</summary>
internal static class JournalMutations
{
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
        _ => message,
    };

    private static string SequenceNrOf(QueriedItem item) =>
        Convert.ToHexString(item.SortKey.Span[..Math.Min(19, item.SortKey.Length)]);
}
