using System.Text;

namespace Dynamo.Simulation.Tests.Swarm;

/// <summary>The number of runs in which a feature's rules have judged something after an operator's action had succeeded.</summary>
/// <param name="runs">The pairs of each run.</param>
public sealed class PairCoverage(IEnumerable<IEnumerable<string>> runs)
{
    private static readonly OperatorAction[] Actions = Enum.GetValues<OperatorAction>();

    private readonly Dictionary<string, int> _counts = runs.SelectMany(run => run).CountBy(pair => pair).ToDictionary();

    /// <summary>The pairs that cannot run, with the reason.</summary>
    public static IReadOnlyDictionary<string, string> Impossible { get; } = new Dictionary<string, string>
    {
        [Pair(Feature.OneFounder, OperatorAction.ForceRemove)] =
            "a ring of one node needs W = 1, and no promise then covers the loss of a node",
        [Pair(Feature.LinkedSites, OperatorAction.Split)] = "linked sites need equal partition counts, so a split is refused",
    };

    /// <summary>The pairs that can run, and that no run has judged.</summary>
    public IEnumerable<string> Missing => Enum.GetValues<Feature>().SelectMany(_ => Actions, Pair)
        .Where(pair => !_counts.ContainsKey(pair) && !Impossible.ContainsKey(pair));

    public static string Pair(Feature feature, OperatorAction action) => $"{feature} × {action}";

    public override string ToString()
    {
        var table = new StringBuilder($"| feature | {string.Join(" | ", Actions)} |\n|---|");
        table.AppendJoin("", Actions.Select(_ => "---|")).Append('\n');
        foreach (var feature in Enum.GetValues<Feature>())
            table.Append($"| {feature} | {string.Join(" | ", Actions.Select(action => CellOf(Pair(feature, action))))} |\n");
        foreach (var (pair, reason) in Impossible) table.Append($"\n{pair} cannot run: {reason}");
        return table.Append('\n').ToString();
    }

    private string CellOf(string pair) =>
        _counts.TryGetValue(pair, out var count) || !Impossible.ContainsKey(pair) ? $"{count}" : "-";
}
