using System.CommandLine;
using Dynamo.Cluster.Tests.Worlds;

namespace Dynamo.Cluster.Tests.Endurance;

/// <summary>The command line of an <see cref="EnduranceRun"/>.</summary>
internal static class EnduranceCommand
{
    /// <summary>The time that an interrupted run gets to end its processes and to delete their data.</summary>
    public static readonly TimeSpan CleanUpTime = TimeSpan.FromSeconds(30);

    private const int Failed = 1, BadUsage = 2, Interrupted = 130;

    public static Command Create()
    {
        var minutes = new Option<int>("--minutes")
        {
            Description = $"The length of the run. From {Drift.MinJudgedMinutes} on, the nodes' resources must level off.",
            DefaultValueFactory = _ => Drift.MinJudgedMinutes,
        };
        var programs = WorldCommand.ProgramsOption();
        var previous = WorldCommand.PreviousOption();
        var keep = new Option<string>("--keep")
        {
            Description = "The folder in which the run makes its own, for the nodes' logs, the samples and the chart.",
            DefaultValueFactory = _ => "artifacts",
        };
        var command = new Command("endurance", "Upgrades five nodes, and keeps them under checked load and faults.")
        {
            minutes, programs, previous, keep,
        };
        command.SetAction((parsed, interrupt) =>
        {
            WorldCommand.Choose("DYNAMO_PROGRAMS", parsed.GetValue(programs));
            WorldCommand.Choose("DYNAMO_OLD_PROGRAMS", parsed.GetValue(previous));
            return RunAsync(parsed.GetValue(minutes), parsed.GetValue(keep)!, interrupt);
        });
        return command;
    }

    private static async Task<int> RunAsync(int minutes, string keep, CancellationToken interrupt)
    {
        if (WhyNot(minutes) is { } reason)
        {
            await Console.Error.WriteLineAsync(reason);
            return BadUsage;
        }
        var folder = Directory.CreateDirectory(Path.Combine(keep, $"endurance-{DateTime.UtcNow:yyyyMMdd-HHmmss}")).FullName;
        Console.WriteLine($"{minutes} minutes; logs and samples: {folder}");
        await using var run = new EnduranceRun(new Schedule(minutes), folder);
        try
        {
            return await run.RunAsync(OldProgramsFactAttribute.Folder!).WaitAsync(interrupt) ? 0 : Failed;
        }
        catch (OperationCanceledException) when (interrupt.IsCancellationRequested)
        {
            Console.WriteLine($"endurance: interrupted; logs and samples: {folder}");
            return Interrupted;
        }
    }

    private static string? WhyNot(int minutes)
    {
        if (minutes < 1) return $"--minutes must be at least 1, but is {minutes}";
        if (OldProgramsFactAttribute.Folder is not { } previous)
            return "the run begins with an upgrade: add --previous \"$(tests/Versions/programs)\"";
        var missing = ((string[])[previous, Programs.Folder])
            .Select(folder => Path.Combine(folder, "host", "dynamo-host")).FirstOrDefault(host => !File.Exists(host));
        return missing is null ? null : $"there is no {missing}: --programs and --previous need published builds";
    }
}
