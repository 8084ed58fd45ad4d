using System.Text;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>Fault coverage: how often each fault struck a node during each kind of work, over many runs.</summary>
public static class MeetingTable
{
    public static string Of(IEnumerable<SimulationRun> runs)
    {
        var counts = runs.SelectMany(r => r.Meetings).GroupBy(m => m.Key).ToDictionary(g => g.Key, g => g.Sum(m => m.Value));
        var works = Enum.GetValues<Work>();
        var table = new StringBuilder($"| fault | strikes | {string.Join(" | ", works)} |\n|---|{string.Concat(works.Select(_ => "---|"))}---|\n");
        foreach (var fault in Enum.GetValues<Fault>())
            table.Append($"| {fault} | {counts.GetValueOrDefault($"{fault}")} | {string.Join(" | ", works.Select(w => counts.GetValueOrDefault($"{fault} × {w}")))} |\n");
        return table.ToString();
    }
}
