using System.Diagnostics;
using System.Globalization;
using Dynamo.Fuzzing.Searching;
using Dynamo.Fuzzing.Targets;
using Dynamo.Tests.Support;

namespace Dynamo.Fuzzing;

/// <summary>Searches for inputs that a decoder takes badly: docs/internals/testing.md, "Bad input".</summary>
public static class Program
{
    private const string Worker = "--worker";

    // A target's process that decodes one input for so long hangs.
    private static readonly TimeSpan Hang = TimeSpan.FromSeconds(60);

    public static int Main(string[] args)
    {
        if (args is [Worker, var name, var count, var start, var folder, var lastFile]) return Work(name, count, start, folder, lastFile);
        var targets = args.Length > 0 ? AllTargets.Named(args[0]) : [];
        if (targets.Count == 0 || args.Length is < 2 or > 4 || !long.TryParse(args[1], out var inputs) || !int.TryParse(args.ElementAtOrDefault(2) ?? "1", out var seed))
        {
            Console.Error.WriteLine($"usage: Dynamo.Fuzzing (all|{string.Join('|', AllTargets.All.Select(t => t.Name))}) INPUTS [SEED [FOLDER]]\nFOLDER: where inputs that reach new code are kept, and read again.");
            return 2;
        }
        using var temp = new TempFolder();
        var program = Instrumented.CopyTo(temp.At("program"));
        Console.WriteLine("| decoder | inputs | inputs/s | edges | inputs kept | faults |\n|---|---|---|---|---|---|");
        return targets.Count(target => !Ends(program, temp.At($"{target.Name}.last"), target.Name, $"{inputs}", $"{seed}", args.ElementAtOrDefault(3) ?? "")) == 0 ? 0 : 1;
    }

    private static bool Ends(string program, string lastFile, string target, string inputs, string seed, string folder)
    {
        using var process = Process.Start("dotnet", [program, Worker, target, inputs, seed, folder, lastFile]);
        for (var before = -1; !process.WaitForExit(Hang);)
        {
            var (now, _) = LastInput.Read(lastFile);
            if (now == before) process.Kill();
            before = now;
        }
        if (process.ExitCode is 0 or 1) return process.ExitCode == 0;
        Console.WriteLine($"{target}: the process ended with {process.ExitCode}, at this input:\n  {ByteNotes.Of(LastInput.Read(lastFile).Input)}");
        return false;
    }

    private static int Work(string name, string inputs, string seed, string folder, string lastFile)
    {
        // Before any instrumented code runs.
        var map = new CoverageMap();
        var target = AllTargets.Named(name)[0];
        using var last = new LastInput(lastFile);
        var search = new Search(target, int.Parse(seed, CultureInfo.InvariantCulture), map, last);
        Console.WriteLine(search.Run(long.Parse(inputs, CultureInfo.InvariantCulture), KnownInputs.Of(target)));
        if (folder.Length > 0) KnownInputs.Save(folder, target, search.Smallest());
        foreach (var (input, fault) in search.Faults) Console.WriteLine($"{name}: {fault}\n  {ByteNotes.Of(input)}\n");
        return search.Faults.Any() ? 1 : 0;
    }
}
