using System.Collections.Concurrent;
using Dynamo.Core.Indexes;
using Dynamo.Protocol;

namespace Dynamo.Client.Indexes;

/// <summary>The findings of <see cref="FieldCheck"/> for several buckets, which a status shows beside their indexes.</summary>
internal sealed class IndexNotes
{
    public static readonly IndexNotes None = new();

    private const int BucketsAtOnce = 4;

    private readonly ConcurrentDictionary<(string Bucket, string Index), string> _notes = [];

    /// <returns>Null: the field was found, or the check had no result.</returns>
    public string? Of(string bucket, string index) => _notes.GetValueOrDefault((bucket, index));

    /// <summary>The declared indexes of the buckets that the site holds.</summary>
    /// <remarks>A bucket of null stands for all buckets.</remarks>
    public static IEnumerable<IndexGeneration> IndexesIn(ClusterDirectory here, string? bucket) =>
        IndexGeneration.DeclaredIn(here.State)
            .Where(index => index.Bucket == (bucket ?? index.Bucket) && here.State.Links.Holds(here.ClusterName, index.Bucket));

    /// <summary>Checks the indexes. One whose check fails or exceeds the limit gets no note.</summary>
    /// <remarks>A bucket of null stands for all buckets.</remarks>
    public static async Task<IndexNotes> ReadAsync(
        DynamoClient client, ClusterDirectory here, string? bucket, TimeSpan limit, CancellationToken cancellation,
        object? party = null)
    {
        var notes = new IndexNotes();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(limit);
        var buckets = IndexesIn(here, bucket).GroupBy(index => index.Bucket);
        var options = new ParallelOptions { MaxDegreeOfParallelism = BucketsAtOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(buckets, options, async (indexes, _) =>
        {
            var check = new FieldCheck(client, here, indexes.Key, deadline.Token) { Party = party };
            try
            {
                await foreach (var (index, note) in check.RunAsync([.. indexes]).ConfigureAwait(false))
                    notes._notes[(indexes.Key, index)] = note;
            }
            catch (Exception e) when (e is DynamoException or OperationCanceledException)
            {
                // A status is needed most while records cannot be read, so it goes without the note.
            }
        }).ConfigureAwait(false);
        return notes;
    }
}
