using Dynamo.Cli.Bulk;
using Dynamo.Cli.Shared;
using Dynamo.Client;

namespace Dynamo.Cli.Tests;

public sealed class ImporterTests
{
    [Theory]
    [InlineData("a b c d e", 1, 3)]
    [InlineData("a a b a a", 1, 2)]
    [InlineData("a b c d e", 8 << 20, 1)]
    public async Task Concurrency_is_limited_by_count_key_and_size(string keys, int length, int expected)
    {
        var (gate, started) = (new TaskCompletionSource<bool>(), 0);
        var importer = new Importer(Store, inFlight: 3, maxErrors: 1);
        var running = importer.RunAsync(Rows(keys, length), Assert.Fail);
        Assert.Equal(expected, started);
        gate.SetResult(true);
        await running;
        Assert.Equal(5, importer.Imported);

        Task<bool> Store(KeyRecord record, Action onResent)
        {
            Interlocked.Increment(ref started);
            return gate.Task;
        }
    }

    [Fact]
    public async Task Rejected_lines_are_reported_up_to_the_limit()
    {
        var lines = new List<string>();
        var importer = new Importer((_, _) => throw new DynamoBadRequestException("too large"), inFlight: 3, maxErrors: 2);
        var error = await Assert.ThrowsAsync<InvalidDataException>(() => importer.RunAsync(Rows("a b c"), lines.Add));
        Assert.Equal(["line 1: too large", "line 2: too large"], lines);
        Assert.StartsWith("stopped after line 2", error.Message);
    }

    [Fact]
    public async Task An_outage_is_retried_until_the_time_limit()
    {
        await ImportAsync(TimeSpan.FromMinutes(1));
        var error = await Assert.ThrowsAsync<FailedException>(() => ImportAsync(TimeSpan.Zero));
        Assert.StartsWith("stopped at line 2", error.Message);

        static Task ImportAsync(TimeSpan limit)
        {
            var calls = 0;
            return new Importer((_, _) => Store(), 1, 1) { RetryFor = limit }.RunAsync(Rows("a b c"), Assert.Fail);

            Task<bool> Store() => ++calls == 2 ? throw new DynamoUnavailableException("down") : Task.FromResult(true);
        }
    }

    [Fact]
    public async Task A_record_that_was_resent_or_retried_in_doubt_is_reported()
    {
        var (calls, lines) = (0, new List<string>());
        var importer = new Importer(Store, inFlight: 1, maxErrors: 1) { RetryFor = Timeout.InfiniteTimeSpan };
        await importer.RunAsync(Rows("a b c"), lines.Add);
        Assert.Equal((3, 2), (importer.Imported, importer.InDoubt));
        Assert.Equal(["line 1", "line 3"], lines.Select(line => line.Split(':')[0]));
        Assert.EndsWith("later writes of the key 'c'", lines[1]);

        Task<bool> Store(KeyRecord record, Action onResent)
        {
            calls++;
            if (calls == 1) throw new DynamoUnavailableException("no response") { MayHaveTakenEffect = true };
            if (calls == 3) throw new DynamoOverloadedException("full");
            if (calls == 5) onResent();
            return Task.FromResult(true);
        }
    }

    [Fact]
    public async Task An_outage_ends_the_import_while_its_pipe_is_silent()
    {
        using var pipe = new System.Collections.Concurrent.BlockingCollection<Row> { await Rows("a").SingleAsync() };
        var importer = new Importer(FailAsync, inFlight: 3, maxErrors: 1);
        var running = importer.RunAsync(PipedRows.Of(pipe.GetConsumingEnumerable()), Assert.Fail);
        Assert.StartsWith("stopped at line 1", (await Assert.ThrowsAsync<FailedException>(() => running)).Message);
        pipe.CompleteAdding();

        static async Task<bool> FailAsync(KeyRecord record, Action onResent)
        {
            await Task.Yield();
            throw new DynamoUnavailableException("down");
        }
    }

    [Fact]
    public async Task A_repeated_key_counts_once_across_files()
    {
        var importer = new Importer((_, _) => Task.FromResult(true), inFlight: 3, maxErrors: 1);
        await importer.RunAsync(Rows("a b b b c"), Assert.Fail);
        await importer.RunAsync(Rows("d a"), Assert.Fail);
        var keys = importer.Repeated;
        Assert.Equal((4, 2, "b", true), (keys.Distinct, keys.Count, $"{keys.First}", keys.IsExact));
    }

    [Fact]
    public void An_item_repeats_only_with_the_same_key_and_sort_key()
    {
        var keys = new RepeatedKeys(capacity: 100);
        keys.Add("abc");
        foreach (var (key, sort) in new[] { ("a", "bc"), ("ab", "c"), ("a", "b"), ("abc", "b"), ("a", "b") })
            keys.Add(new DynamoKey(key) { Sort = sort });
        Assert.Equal((5, 1, "a[b]"), (keys.Distinct, keys.Count, $"{keys.First}"));
    }

    [Fact]
    public void Beyond_its_capacity_the_count_of_repeats_is_a_lower_bound()
    {
        var keys = new RepeatedKeys(capacity: 100);
        for (var i = 0; i < 600; i++) keys.Add(new DynamoKey("k", $"bucket-{i % 200}"));
        Assert.Equal((100, 100, false), (keys.Distinct, keys.Count, keys.IsExact));
    }

    private static IAsyncEnumerable<Row> Rows(string keys, int length = 1) =>
        keys.Split(' ').ToAsyncEnumerable().Select((key, i) => new Row(new(i + 1), length, new KeyRecord(key, []), null));
}
