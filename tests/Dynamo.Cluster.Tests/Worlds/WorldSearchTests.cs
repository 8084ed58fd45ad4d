using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

[Trait("Level", "Quick")]
public sealed class WorldSearchTests
{
    private static readonly Dictionary<string, Verdict> Verdicts = new()
    {
        ["passed"] = new([], [], new Tally(), ""),
        ["fault"] = new(["a write is lost"], [], new Tally(), ""),
        ["get"] = Starved(Verb.Get, "cart"),
        ["get-of-other-key"] = Starved(Verb.Get, "order"),
        ["put"] = Starved(Verb.Put, "cart"),
        ["backup"] = Starved("dynamo admin backup --contact 127.0.0.1:7100"),
        ["backup-at-other-port"] = Starved("dynamo admin backup --contact 127.0.0.1:7207"),
        ["restore"] = Starved("dynamo admin restore --contact 127.0.0.1:7100"),
    };

    [Theory]
    [InlineData("passed", "1 passed, 0 failed, 0 not judged, 0 repeated")]
    [InlineData("fault", "0 passed, 1 failed, 0 not judged, 0 repeated")]
    [InlineData("get passed", "1 passed, 0 failed, 0 not judged, 1 repeated")]
    [InlineData("get fault", "0 passed, 1 failed, 0 not judged, 1 repeated")]
    [InlineData("get get-of-other-key", "0 passed, 1 failed, 0 not judged, 1 repeated")]
    [InlineData("get put", "0 passed, 0 failed, 1 not judged, 1 repeated")]
    [InlineData("backup backup-at-other-port", "0 passed, 1 failed, 0 not judged, 1 repeated")]
    [InlineData("backup restore", "0 passed, 0 failed, 1 not judged, 1 repeated")]
    public async Task An_unjudged_world_runs_again_and_fails_if_the_delay_returns(string runs, string counts) =>
        Assert.Equal($"1 worlds, {counts}", await LastLineAsync(runs, isIdle: true));

    [Fact]
    public async Task A_world_is_not_repeated_beside_other_programs() => Assert.Equal(
        "1 worlds, 0 passed, 0 failed, 1 not judged, 0 repeated", await LastLineAsync("get", isIdle: false));

    private static async Task<string> LastLineAsync(string runs, bool isIdle)
    {
        var left = new Queue<string>(runs.Split(' '));
        var lines = new List<string>();
        var search = new WorldSearch(WorldDraw.Parse([]), "kept", lines.Add)
        {
            RunWorld = (_, _) => Task.FromResult(Verdicts[left.Dequeue()]),
            AwaitIdleMachine = () => Task.FromResult(isIdle),
        };
        await search.RunAsync(firstSeed: 1, count: 1, TimeSpan.MaxValue);
        Assert.Empty(left);
        return lines[^1];
    }

    private static Verdict Starved(Verb verb, string name) =>
        Starved($"{verb} {name}", new Operation(verb, new Key(Workload.Plain, name)));

    private static Verdict Starved(string subject, Operation? request = null)
    {
        var failure = new Failure(subject, 10, 13, FailureClass.Transient, "no answer") { Request = request };
        return new([], [new(failure, "it waited")], new Tally(), "");
    }
}
