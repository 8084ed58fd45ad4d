using System.Text;
using Dynamo.Client;
using Dynamo.Cluster.Tests.Worlds;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Endurance;

/// <summary>
/// A time series with a retention: its one writer appends readings in bulk, deletes the old ones by range, and checks
/// the count and the sum of the rest.
/// </summary>
internal sealed class Series(DynamoClient client, Commands commands, Logbook logbook, int minute)
{
    public const string Bucket = "series";
    private const int BatchSize = 50, Retained = 3 * BatchSize;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);
    private static readonly RequestSettings Strict = new(PR: 2, PW: 2);

    private readonly string _name = $"{Cleaner.PrefixOf(minute)}meter";

    // By the readings' numbers. A write in doubt can take effect at any time, so its reading stays in doubt.
    private readonly HashSet<int> _present = [], _inDoubt = [];
    private int _next;

    private DynamoKey Collection => new(_name, Bucket);

    /// <param name="sums">False while a node may run a release without the route of totals.</param>
    public async Task RunAsync(Workload workload, bool sums)
    {
        while (!workload.IsOver)
        {
            await TryAsync("an append", AppendAsync);
            await TryAsync("a range delete", TrimAsync);
            await TryAsync("a count", CountAsync);
            if (sums) await SumAsync();
            await workload.PauseAsync(Pause);
        }
    }

    private async Task TryAsync(string subject, Func<Task> step)
    {
        var start = logbook.Now;
        try
        {
            await step();
        }
        catch (DynamoException e)
        {
            logbook.Fail($"{subject} of {_name}", start, e);
        }
    }

    private async Task AppendAsync()
    {
        int[] numbers = [.. Enumerable.Range(_next, BatchSize)];
        _next += BatchSize;
        _inDoubt.UnionWith(numbers);
        await client.WriteAllAsync(numbers.Select(WriteOf).ToAsyncEnumerable());
        _inDoubt.ExceptWith(numbers);
        _present.UnionWith(numbers);
    }

    private async Task TrimAsync()
    {
        var firstKept = Math.Max(_next - Retained, 0);
        int[] expired = [.. _present.Where(number => number < firstKept)];
        _present.ExceptWith(expired);
        _inDoubt.UnionWith(expired);
        await client.DeleteItemsAsync(new DynamoQuery(Collection) { Below = SortKeyOf(firstKept) }, Strict);
        _inDoubt.ExceptWith(expired);
    }

    private async Task CountAsync() => Judge("count", await client.CountAsync(new DynamoQuery(Collection), Strict), _ => 1);

    private async Task SumAsync()
    {
        var reply = await commands.SendAsync(HttpMethod.Get, $"/buckets/{Bucket}/collections/{_name}/total?sum=units&pr=2");
        if (reply.IsDone) Judge("sum", (long)reply.Json["sums"]!["units"]!["sum"]!, number => number);
    }

    private void Judge(string total, long found, Func<int, long> shareOf)
    {
        var min = _present.Sum(shareOf);
        var max = min + _inDoubt.Sum(shareOf);
        logbook.Judge(Rule.CompleteQueries, found >= min, $"the {total} of {_name} is {found}, and not at least {min}");
        logbook.Judge(Rule.DeletedStaysDeleted, found <= max, $"the {total} of {_name} is {found}, and not at most {max}");
    }

    private BulkWrite WriteOf(int number) =>
        BulkWrite.Overwrite(Collection with { Sort = SortKeyOf(number) }, Encoding.UTF8.GetBytes($$"""{"units":{{number}}}"""), Strict);

    private static string SortKeyOf(int number) => $"r{number:000000}";
}
