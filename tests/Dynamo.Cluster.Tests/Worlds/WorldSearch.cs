using System.Diagnostics;
using System.Text.RegularExpressions;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>Runs the worlds of consecutive seeds, and prints their verdicts.</summary>
/// <param name="forced">See <see cref="WorldDraw"/>.</param>
/// <param name="keep">Each world that does not pass gets a folder in this one.</param>
internal sealed partial class WorldSearch(IReadOnlyDictionary<string, string> forced, string keep, Action<string> print)
{
    private const int MaxKinds = 8;

    /// <summary>Runs one world, and keeps it in the given folder unless it passes.</summary>
    public Func<WorldDraw, string, Task<Verdict>> RunWorld { get; init; } = World.RunAsync;

    public Func<Task<bool>> AwaitIdleMachine { get; init; } = RunQueue.AwaitIdleAsync;

    /// <param name="time">No world begins later than this.</param>
    /// <returns>The number of worlds that failed.</returns>
    public async Task<int> RunAsync(int firstSeed, int count, TimeSpan time)
    {
        var clock = Stopwatch.StartNew();
        List<Verdict> verdicts = [];
        if (OldProgramsFactAttribute.Folder is null)
            print("skipped: no programs of the previous release are given, so an upgrade only restarts the nodes");
        var repeated = 0;
        do
        {
            var seed = firstSeed + verdicts.Count;
            var first = await RunAsync(seed);
            var second = first.IsJudged ? null : await RepeatAloneAsync(seed, first);
            if (second is not null) repeated++;
            verdicts.Add(second ?? first);
        }
        while (verdicts.Count < count && clock.Elapsed < time);
        var tally = Tally.Sum(verdicts.Select(verdict => verdict.Tally.Counts));
        var judged = Enum.GetValues<Rule>().Except(tally.IdleRules).Select(rule => $"{rule} {tally.CountOf(rule)}");
        print($"judged: {string.Join(", ", judged)}");
        var failed = verdicts.Count(verdict => verdict.Faults.Count > 0);
        var passed = verdicts.Count(verdict => verdict.HasPassed);
        var unjudged = verdicts.Count - passed - failed;
        print($"{verdicts.Count} worlds, {passed} passed, {failed} failed, {unjudged} not judged, {repeated} repeated");
        return failed;
    }

    /// <param name="first">The verdict of the first run, if this is the second.</param>
    public async Task<Verdict> RunAsync(int seed, Verdict? first = null)
    {
        var draw = new WorldDraw(seed, forced);
        var folder = Path.GetFullPath(Path.Combine(keep, $"world-{seed}-{DateTime.UtcNow:yyyyMMdd-HHmmss}"));
        print($"world {seed}: {draw}");
        var verdict = await RunWorld(draw, folder);
        if (first is not null) verdict = verdict.After(first);
        print($"  {verdict.Result}: {verdict.Summary}");
        PrintKinds("FAULT", verdict.Faults);
        PrintKinds("starved", verdict.Unjudged.Select(starved => $"{starved}"));
        if (verdict.HasPassed) return verdict;
        print($"  history, logs and settings: {folder}");
        print($"  the same world: {CommandFor(seed)}");
        return verdict;
    }

    // Returns null if other programs keep the machine busy, because they could cause the same delay again.
    private async Task<Verdict?> RepeatAloneAsync(int seed, Verdict first)
    {
        if (!await AwaitIdleMachine())
        {
            print("  not repeated: other programs keep the machine busy");
            return null;
        }
        print("  repeating it alone");
        return await RunAsync(seed, first);
    }

    private string CommandFor(int seed) =>
        $"dotnet run --project tests/Dynamo.Cluster.Tests -c {Programs.Configuration} -- worlds --seed {seed}"
        + string.Concat(forced.Select(value => $" --force {value.Key}={value.Value}"))
        + $" --programs '{Programs.Folder}'"
        + (OldProgramsFactAttribute.Folder is { } previous ? $" --previous '{previous}'" : "");

    // Prints one example of the lines that differ only in their keys and numbers.
    private void PrintKinds(string label, IEnumerable<string> lines)
    {
        foreach (var kind in lines.GroupBy(line => Particulars().Replace(line, "")).Take(MaxKinds))
            print($"  {label}, {kind.Count()} ×: {kind.First()}");
    }

    [GeneratedRegex(@"^[\d.-]+ s .*?: |\S*[\d/]\S*")]
    private static partial Regex Particulars();
}
