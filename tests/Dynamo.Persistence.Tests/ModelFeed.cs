using System.Globalization;
using System.Runtime.CompilerServices;
using Dynamo.Client;
using Dynamo.Persistence.Sequencing;

namespace Dynamo.Persistence.Tests;

/// <summary>A feed of <see cref="FlakyRecords"/> that shows no more than it must, in short pages, and repeats itself.</summary>
internal sealed class ModelFeed(FlakyRecords records, Random random) : IEventFeed
{
    /// <summary>Raising it expires all cursors.</summary>
    public int Id { get; set; }

    public ulong Origin { get; set; }

    public bool IsOff { get; set; }

    public Task<string?> ContinueAsync(string expired, CancellationToken stop) => Task.FromResult<string?>(null);

    public Task<ulong> OriginAsync() => Task.FromResult(Origin);

    public async IAsyncEnumerable<FeedPage> ChangesAsync(string cursor, [EnumeratorCancellation] CancellationToken stop)
    {
        if (IsOff) throw Client.Proxy.FeedStart.NoFeed(records.Layout.Bucket);
        var (id, end) = (Id, records.Changes.Count);
        var position = cursor == DynamoWatch.Beginning ? 0 : end;
        if (cursor.Split(' ') is [var of, var at])
        {
            if (of != $"{id}") throw new DynamoCursorExpiredException("the cursor has expired");
            position = Math.Max(0, int.Parse(at, CultureInfo.InvariantCulture) - random.Next(3));
        }
        do
        {
            await records.PauseAsync(TimeSpan.FromMilliseconds(random.Next(5)), stop);
            var keys = records.Changes.GetRange(position, Math.Min(end - position, random.Next(1, 200)));
            position += keys.Count;
            DynamoChange[] changes =
            [
                .. from key in keys.Distinct()
                   where key.Bytes.Span.StartsWith("events "u8)
                   select new DynamoChange(key, records.Peek(key)),
            ];
            yield return new(changes, $"{id} {position}", IsCaughtUp: position == end);
        }
        while (position < end);
    }
}
