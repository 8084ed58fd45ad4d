namespace Dynamo.Core.Filters;

/// <param name="Sum">Of the matches that have the field.</param>
/// <param name="Missing">The matches that lack it.</param>
internal readonly record struct FieldSum(decimal Sum, long Missing);

/// <summary>The count of the matches so far, and the sums of their fields.</summary>
internal sealed class Total(IReadOnlyList<string> summedPaths)
{
    private readonly FieldSum[] _sums = new FieldSum[summedPaths.Count];

    public long Count { get; set; }

    /// <summary>The records that were read, including deleted and expired ones.</summary>
    public long Examined { get; set; }

    public IEnumerable<(string Path, FieldSum Sum)> Sums => summedPaths.Zip(_sums);

    /// <returns>Why the verdict cannot be added. Null: it is.</returns>
    public string? TryAdd(Verdict verdict)
    {
        if (verdict.Summands is not { } summands) return verdict.Fault;
        Count++;
        for (var i = 0; i < _sums.Length; i++)
        {
            try
            {
                _sums[i] = new(_sums[i].Sum + (summands[i] ?? 0), _sums[i].Missing + (summands[i] is null ? 1 : 0));
            }
            catch (OverflowException)
            {
                return $"the sum of {summedPaths[i]} outgrows 28 digits";
            }
        }
        return null;
    }
}
