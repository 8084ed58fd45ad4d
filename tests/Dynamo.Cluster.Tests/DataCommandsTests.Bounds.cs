using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Dynamo.Client;

namespace Dynamo.Cluster.Tests;

/// <summary>Random collections and bounds give the result of their values' natural order, or a refusal.</summary>
public sealed partial class DataCommandsTests
{
    private const string RangeBucket = "ranges";
    private const int Ranges = 120;

    [Theory]
    [InlineData("cli", false)]
    [InlineData("cli", true)]
    [InlineData("http", false)]
    [InlineData("http", true)]
    [InlineData("dotnet", false)]
    [InlineData("dotnet", true)]
    public async Task Bounds_select_items_by_their_values_or_are_refused(string via, bool deletes)
    {
        var random = new Random(17);
        // To a .NET query, plain items are text and an encoded bound is more text.
        (string Key, RandomRange Range)[] cases = [.. Enumerable.Range(0, Ranges)
            .Select(i => (Key: $"{via}-{deletes}-{i}", Range: RandomRange.Draw(random)))
            .Where(drawn => deletes || via != "dotnet" || !drawn.Range.HasPlainItems)];
        await using var dynamo = await Cli.ConnectAsync(await nodes.Cli.AddressesAsync());
        await dynamo.WriteAllAsync(cases.SelectMany(drawn => drawn.Range.Items.Select((sort, index) =>
            BulkWrite.Overwrite(new DynamoKey(drawn.Key, RangeBucket) { Sort = sort }, Encoding.UTF8.GetBytes($"{index}")))));

        var results = via switch
        {
            "cli" => await RunRangesInShellAsync(cases, deletes),
            "http" => await RunRangesOverHttpAsync(cases, deletes),
            _ => await RunRangesInDotNetAsync(dynamo, cases, deletes),
        };

        Assert.Equal(cases.Length, results.Count);
        foreach (var ((key, range), result) in cases.Zip(results))
        {
            var left = await IndexesAsync(dynamo, new(new DynamoKey(key, RangeBucket)));
            int[] gone = [.. Enumerable.Range(0, range.Items.Length).Except(left)];
            var found = deletes ? gone : result;
            if (result is null) Assert.True(range.MayBeRefused && gone is [], $"{range} was refused, and deleted {gone.Length}");
            else Assert.True(range.Selected?.SequenceEqual(found!) == true, $"{range} gave [{string.Join(", ", found!)}]");
        }
    }

    // Each of the following gives the values that each query found; null stands for a refusal.
    private async Task<List<int[]?>> RunRangesInShellAsync((string Key, RandomRange Range)[] cases, bool deletes)
    {
        var command = deletes ? "delete-items" : "query";
        var lines = cases.SelectMany(drawn => (string[])
        [
            $"{command} {drawn.Key} '--{drawn.Range.Field}={drawn.Range.Text}'"
                + (drawn.Range.Type is { } type ? $" --sort-type {type}" : ""),
            "get separator",
        ]);
        await File.WriteAllLinesAsync(PathOf("ranges.txt"), lines);
        await DoneAsync("put", "separator", "end", "--bucket", RangeBucket);
        var ran = await nodes.Cli.PasteAsync($"'{nodes.Cli.Program}' shell --bucket {RangeBucket} --timeout 30s <ranges.txt 2>&1");
        return [.. ran.Output.Split("end\n").SkipLast(1).Select(ResultOf)];

        static int[]? ResultOf(string output) => output.Contains("does not compare", StringComparison.Ordinal) ? null
            : [.. output.Split('\n').Where(line => line.Contains('\t')).Select(line => IndexOf(line.Split('\t')[1]))];
    }

    private async Task<List<int[]?>> RunRangesOverHttpAsync((string Key, RandomRange Range)[] cases, bool deletes)
    {
        using var http = new HttpClient { BaseAddress = new(await nodes.Cli.HttpAsync()) };
        var results = new List<int[]?>();
        foreach (var (key, range) in cases)
        {
            var query = $"{range.Field}={Uri.EscapeDataString(range.Text)}" + (range.Type is { } type ? $"&sort-type={type}" : "");
            using var request = new HttpRequestMessage(
                deletes ? HttpMethod.Delete : HttpMethod.Get, $"/buckets/{RangeBucket}/collections/{key}?{query}&timeout=30s");
            using var response = await http.SendAsync(request);
            if (response.StatusCode == HttpStatusCode.BadRequest)
            {
                results.Add(null);
                continue;
            }
            var page = JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!;
            results.Add([.. (page["items"]?.AsArray() ?? []).Select(item => IndexOf($"{item!["values"]![0]}"))]);
        }
        return results;
    }

    private static async Task<List<int[]?>> RunRangesInDotNetAsync(
        DynamoClient dynamo, (string Key, RandomRange Range)[] cases, bool deletes)
    {
        var results = new List<int[]?>();
        foreach (var (key, range) in cases)
        {
            var query = range.QueryOf(new DynamoKey(key, RangeBucket));
            try
            {
                if (deletes) await dynamo.DeleteItemsAsync(query);
                results.Add(deletes ? [] : await IndexesAsync(dynamo, query));
            }
            catch (DynamoBadRequestException)
            {
                results.Add(null);
            }
        }
        return results;
    }

    private static async Task<int[]> IndexesAsync(DynamoClient dynamo, DynamoQuery query) =>
        await dynamo.QueryAsync(query).Select(item => IndexOf(Encoding.UTF8.GetString(item.Result.Values[0].Span))).ToArrayAsync();

    private static int IndexOf(string value) => int.Parse(value, CultureInfo.InvariantCulture);
}
