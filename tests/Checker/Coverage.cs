using System.Text;

namespace Dynamo.Tests.Checker;

/// <summary>How often each kind of operation got a definite response during each kind of fault.</summary>
public sealed class Coverage(IEnumerable<IReadOnlyDictionary<string, int>> runs, IReadOnlyList<string> faults)
{
    private static readonly string[] Rows =
    [
        .. Enum.GetNames<Verb>().Except([nameof(Verb.PutIfPresent), nameof(Verb.Update)]),
        .. Enum.GetNames<KeyKind>().Except([nameof(KeyKind.Siblings)]), "DeleteData", "Ttl", "Batch",
    ];

    private readonly Dictionary<string, int> _counts =
        runs.SelectMany(run => run).AggregateBy(cell => cell.Key, 0, (sum, cell) => sum + cell.Value).ToDictionary();

    public IEnumerable<string> EmptyCells =>
        Rows.SelectMany(row => faults.Select(fault => Cell(row, fault))).Where(cell => !_counts.ContainsKey(cell));

    public static Dictionary<string, int> Of(History history) => (
        from operation in history.Operations
        where operation.Ending is Ending.Ok or Ending.Denied && !operation.IsFinal
        from fault in history.Periods.Where(p => p.Overlaps(operation.Start, operation.End)).Select(p => p.Name).Distinct()
        select Cell(RowOf(operation), fault)).CountBy(cell => cell).ToDictionary();

    public override string ToString()
    {
        var table = new StringBuilder($"| operation | {string.Join(" | ", faults)} |\n|---|");
        table.AppendJoin("", faults.Select(_ => "---|")).Append('\n');
        foreach (var row in Rows)
            table.Append($"| {row} | {string.Join(" | ", faults.Select(f => _counts.GetValueOrDefault(Cell(row, f))))} |\n");
        return table.ToString();
    }

    private static string Cell(string row, string fault) => $"{row} × {fault}";

    private static string RowOf(Operation o) => o switch
    {
        { IsInBatch: true } => "Batch",
        { AddsValue: true, Key.Bucket: Workload.Brief } or { KeepsTtl: true } => "Ttl",
        { AddsValue: true, Key.Kind: not KeyKind.Siblings } => $"{o.Key.Kind}",
        { IsDelete: true, Key.IsTyped: true } => "DeleteData",
        _ => $"{o.Verb}",
    };
}
