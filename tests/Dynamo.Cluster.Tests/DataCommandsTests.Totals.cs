using System.Text.Json;
using System.Text.Json.Nodes;
using Dynamo.Client;

namespace Dynamo.Cluster.Tests;

/// <summary>Random conditions select and sum what a plain model does.</summary>
public sealed partial class DataCommandsTests
{
    [Theory]
    [InlineData("query")]
    [InlineData("find")]
    public async Task Conditions_and_totals_agree_with_a_model(string command)
    {
        var (random, bucket) = (new Random(5), $"totals-{command}");
        Reading[] all = [.. Enumerable.Range(0, 2300).Select(id => new Reading(
            id, $"k{random.Next(3)}", random.Next(5) == 0 ? null : random.Next(-500, 500) / 100m, "m"))];
        await using var dynamo = await Cli.ConnectAsync(await nodes.Cli.AddressesAsync());
        await dynamo.WriteAllAsync(all.Select(reading => BulkWrite.Overwrite(
            new("m", bucket) { Sort = $"{reading.Id:0000}" }, JsonSerializer.SerializeToUtf8Bytes(reading))));
        if (command == "find") await DoneAsync("admin", "index", bucket, "meter", "--path", "Meter");
        string[] call = [command, .. command == "find" ? ["meter"] : Array.Empty<string>(), "m", "--bucket", bucket, "--timeout", "30s"];
        using var http = new HttpClient { BaseAddress = new(await nodes.Cli.HttpAsync()) };
        var (path, term) = command == "find" ? ($"/buckets/{bucket}/indexes/meter", "term=m&") : ($"/buckets/{bucket}/collections/m", "");

        for (var round = 0; round < 12; round++)
        {
            var conditions = Enumerable.Range(0, round % 3).Select(_ => DrawCondition(random)).ToArray();
            var matches = all.Where(reading => conditions.All(condition => condition.Holds(reading))).ToArray();
            var expected = (matches.Length, matches.Sum(match => match.Units ?? 0), matches.Count(match => match.Units is null));
            var query = term + string.Concat(conditions.Select(condition => $"where={Uri.EscapeDataString(condition.Text)}&"));

            Assert.Equal(expected, TotalOf(await http.GetStringAsync($"{path}/total?{query}sum=Units")));
            Assert.Equal(matches.Length, (int)JsonNode.Parse(await http.GetStringAsync($"{path}/total?{query}"))!["count"]!);
            Assert.Equal(matches.Select(match => match.Id), (await IdsAsync(query, random.Next(50, 900))).Order());
            if (round > 2) continue;
            string[] where = [.. conditions.SelectMany(condition => new[] { "--where", condition.Text })];
            Assert.Equal(expected, TotalOf(await DoneAsync([.. call, .. where, "--sum", "Units", "--json"])));
            Assert.Equal(matches.Length, (await DoneAsync([.. call, .. where])).Count('\n'));
        }

        async Task<List<int>> IdsAsync(string query, int limit)
        {
            var ids = new List<int>();
            for (var token = ""; token is not null;)
            {
                var page = JsonNode.Parse(await http.GetStringAsync($"{path}?{query}limit={limit}&after={token}"))!;
                ids.AddRange(page["items"]!.AsArray().Select(item => IndexOf($"{item!["sort"]}")));
                token = (string?)page["next"];
            }
            return ids;
        }
    }

    private static (int, decimal, int) TotalOf(string json)
    {
        var total = JsonNode.Parse(json)!;
        return ((int)total["count"]!, (decimal)total["sums"]!["Units"]!["sum"]!, (int)total["sums"]!["Units"]!["missing"]!);
    }

    private static (string Text, Func<Reading, bool> Holds) DrawCondition(Random random)
    {
        var (kind, units) = ($"k{random.Next(3)}", random.Next(-4, 5));
        return random.Next(6) switch
        {
            0 => ($"Kind={kind}", reading => reading.Kind == kind),
            1 => ($"Units!={units}", reading => reading.Units != units),
            2 => ($"Units<{units}", reading => reading.Units < units),
            3 => ($"Units<={units}", reading => reading.Units <= units),
            4 => ($"Units>{units}", reading => reading.Units > units),
            _ => ($"Units>={units}", reading => reading.Units >= units),
        };
    }

    private sealed record Reading(int Id, string Kind, decimal? Units, string Meter);
}
