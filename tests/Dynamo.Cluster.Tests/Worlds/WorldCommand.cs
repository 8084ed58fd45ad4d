using System.CommandLine;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>The command line of a <see cref="WorldSearch"/> (docs/internals/testing.md).</summary>
internal static class WorldCommand
{
    private const int MaxSeed = 1_000_000_000;

    public static Command Create()
    {
        var seed = new Option<int?>("--seed") { Description = "The first seed. Default: a random one." };
        var count = new Option<int?>("--count")
        {
            Description = "The number of worlds. Default: one, or as many as --seconds allows.",
        };
        var seconds = new Option<int?>("--seconds") { Description = "No world begins after this time." };
        var force = new Option<string[]>("--force")
        {
            Description = "NAME=VALUE: replaces a drawn value, such as cpus=32 or faults=none; repeatable.",
        };
        var programs = ProgramsOption();
        var previous = PreviousOption();
        var keep = new Option<string>("--keep")
        {
            Description = "The folder for the history, logs and settings of each world that does not pass.",
            DefaultValueFactory = _ => Path.Combine("artifacts", "worlds"),
        };
        var command = new Command("worlds", "Runs clusters of real processes whose machine, callers and operators a seed draws.")
        {
            seed, count, seconds, force, programs, previous, keep,
        };
        command.SetAction(async (parsed, _) =>
        {
            Choose("DYNAMO_PROGRAMS", parsed.GetValue(programs));
            Choose("DYNAMO_OLD_PROGRAMS", parsed.GetValue(previous));
            var time = parsed.GetValue(seconds) is { } limit ? TimeSpan.FromSeconds(limit) : TimeSpan.MaxValue;
            var worlds = parsed.GetValue(count) ?? (time == TimeSpan.MaxValue ? 1 : int.MaxValue);
            try
            {
                var forced = WorldDraw.Parse(parsed.GetValue(force) ?? []);
                var search = new WorldSearch(forced, parsed.GetValue(keep)!, Console.WriteLine);
                return await search.RunAsync(parsed.GetValue(seed) ?? Random.Shared.Next(MaxSeed), worlds, time) == 0 ? 0 : 1;
            }
            catch (Exception e) when (e is FormatException or FileNotFoundException)
            {
                await Console.Error.WriteLineAsync(e.Message);
                return 2;
            }
        });
        return command;
    }

    public static Option<DirectoryInfo> ProgramsOption() => new Option<DirectoryInfo>("--programs")
    {
        Description = "The folder of the programs under test. Default: DYNAMO_PROGRAMS, or else this build.",
    }.AcceptExistingOnly();

    public static Option<DirectoryInfo> PreviousOption() => new Option<DirectoryInfo>("--previous")
    {
        Description = "The folder of the programs that an upgrade starts from. Default: DYNAMO_OLD_PROGRAMS.",
    }.AcceptExistingOnly();

    /// <summary>Sets the variable, if the command line has named a folder.</summary>
    public static void Choose(string variable, DirectoryInfo? folder)
    {
        if (folder is not null) Environment.SetEnvironmentVariable(variable, folder.FullName);
    }
}
