using System.CommandLine;
using Dynamo.Cluster.Tests.Endurance;
using Dynamo.Cluster.Tests.Faults;
using Dynamo.Cluster.Tests.Worlds;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests;

/// <summary>Runs faults on real processes for as long as is asked, and prints a line for each round (docs/internals/testing.md).</summary>
public static class Program
{
    public static Task<int> Main(string[] args)
    {
        var usual = new FaultPlan();
        var seed = Number("--seed", usual.Seed, "Chooses the faults and the requests. Processes run in their own time, so a run is not repeated exactly.");
        var nodes = Number("--nodes", 5, "Nodes of the cluster.");
        var rounds = Number("--rounds", 1, "Rounds of faults; after each all is mended, and what clients saw is judged.");
        var seconds = Number("--seconds", (int)usual.Length.TotalSeconds, "Length of a round's faults, at most 50.");
        var atOnce = Number("--at-once", usual.StruckAtOnce, "Nodes that are struck at the same time.");
        var workers = Number("--workers", usual.Workers, "Requests in flight.");
        var keys = Number("--keys", usual.Keys, "Contended keys in each bucket.");
        var pause = Number("--pause", (int)usual.Pause.TotalMilliseconds, "Mean pause of a worker between two requests, in ms.");
        var resend = new Option<bool>("--resend") { Description = "Clients send puts again that are not answered." };
        var settings = new Option<string>("--set") { Description = "Settings of all nodes, as HOCON.", DefaultValueFactory = _ => "" };
        var kinds = new Option<string[]>("--kind")
        {
            Description = $"A kind of fault; repeatable. Default: all that this machine can do of {string.Join(", ", FaultKind.All.Select(k => k.Name))}.",
        };
        kinds.AcceptOnlyFromAmong([.. FaultKind.All.Select(k => k.Name)]);
        var command = new RootCommand("Faults on a cluster of real processes, and a judgement of what its clients saw.")
        {
            seed, nodes, rounds, seconds, atOnce, workers, keys, pause, resend, settings, kinds,
        };
        command.Subcommands.Add(WorldCommand.Create());
        var endurance = EnduranceCommand.Create();
        command.Subcommands.Add(endurance);
        command.SetAction(parsed => RunAsync(parsed.GetValue(nodes), parsed.GetValue(settings)!, parsed.GetValue(rounds), usual with
        {
            Seed = parsed.GetValue(seed),
            Length = TimeSpan.FromSeconds(Math.Min(parsed.GetValue(seconds), 50)),
            StruckAtOnce = parsed.GetValue(atOnce),
            Workers = parsed.GetValue(workers),
            Keys = parsed.GetValue(keys),
            Pause = TimeSpan.FromMilliseconds(parsed.GetValue(pause)),
            ResendsPuts = parsed.GetValue(resend),
            Kinds = parsed.GetValue(kinds) is { Length: > 0 } named ? [.. FaultKind.All.Where(k => named.Contains(k.Name))] : usual.Kinds,
        }));
        var line = command.Parse(args);
        var invocation = new InvocationConfiguration();
        if (line.CommandResult.Command == endurance) invocation.ProcessTerminationTimeout = EnduranceCommand.CleanUpTime;
        return line.InvokeAsync(invocation);
    }

    private static Option<int> Number(string name, int usual, string description) => new(name) { Description = description, DefaultValueFactory = _ => usual };

    private static async Task<int> RunAsync(int nodes, string settings, int rounds, FaultPlan plan)
    {
        foreach (var kind in FaultKind.All.Where(k => k.WhyNot is not null)) Console.WriteLine($"without {kind.Name}: {kind.WhyNot}");
        var (all, wrong) = (new Availability(0, 0, 0), 0);
        var covered = new List<Dictionary<string, int>>();
        var judged = new List<IReadOnlyDictionary<string, int>>();
        await using var run = new FaultRun(nodes, settings);
        await run.StartAsync(plan.ResendsPuts);
        for (var i = 0; i < rounds; i++)
        {
            var round = await run.RoundAsync(plan);
            var seen = Availability.Of(round.History.Operations);
            (all, wrong) = (all + seen, wrong + round.Wrong.Count);
            Console.WriteLine($"round {round.Round}: {seen}, healed in {round.Healing.TotalSeconds:0.0} s; {string.Join(", ", round.Struck)}");
            Console.WriteLine($"  a node holds {round.Nodes.Average(n => n.MemoryMegabytes):0} MB, {round.Nodes.Average(n => n.Threads):0} threads, {round.Nodes.Average(n => n.Files):0} files, {round.Nodes.Average(n => n.Sockets):0} sockets");
            foreach (var failure in round.History.Operations
                .Where(o => o.Ending is Ending.Unknown or Ending.NoEffect && o is not { Verb: Verb.Watch, Error: null })
                .GroupBy(o => $"{o.Verb}: {o.Error}").OrderByDescending(g => g.Count()).Take(5))
                Console.WriteLine($"  {failure.Count()} × {failure.Key}");
            foreach (var fault in round.Wrong) Console.WriteLine($"  WRONG: {fault}");
            if (round.Wrong.Count > 0) await SaveAsync($"history-{plan.Seed}-{round.Round}.txt", round.History.Operations);
            judged.Add(round.History.Tally.Counts);
            covered.Add(Coverage.Of(round.History));
        }
        Console.WriteLine(new Coverage(covered, [.. plan.Kinds.Select(kind => kind.Name), BucketOperator.ChangeOfN]));
        Console.WriteLine(Tally.Sum(judged));
        Console.WriteLine($"{rounds} rounds: {all}; {wrong} promises broken");
        return wrong == 0 ? 0 : 1;
    }

    private static async Task SaveAsync(string file, IEnumerable<Operation> history)
    {
        await File.WriteAllLinesAsync(file, history.Select(o => $"{o}"));
        Console.WriteLine($"  all requests are in {file}");
    }
}
