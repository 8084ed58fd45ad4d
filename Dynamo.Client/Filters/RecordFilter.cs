using Dynamo.Core.Filters;

namespace Dynamo.Client.Filters;

/// <summary>
/// Judges records once their replicas are merged. Judged on one replica first, a stale match could hide a newer value.
/// </summary>
internal sealed record RecordFilter(ValueFilter Values)
{
    /// <summary>Whether one of several siblings has the term of a lookup. The others are no matches.</summary>
    public Func<ReadOnlyMemory<byte>, bool> IsFound { get; init; } = _ => true;

    /// <exception cref="DynamoBadRequestException">A condition or a path is invalid.</exception>
    public static RecordFilter Of(IEnumerable<string> conditions, IEnumerable<string> summedPaths) =>
        new(new ValueFilter([.. conditions.Select(ConditionOf)], [.. summedPaths.Distinct().Select(Checked)]));

    /// <returns>Null: there is no condition.</returns>
    /// <inheritdoc cref="Of" path="/exception"/>
    public static RecordFilter? OfPages(IReadOnlyCollection<string> conditions) => conditions.Count > 0 ? Of(conditions, []) : null;

    /// <exception cref="DynamoFormatException">The record cannot be judged.</exception>
    public bool Keeps(DynamoKey key, GetResult record)
    {
        var verdict = Judge(record, Verdict.OfAny);
        return verdict.Fault is null ? verdict.Summands is not null : throw Failure(key, record, verdict.Fault);
    }

    /// <inheritdoc cref="Keeps" path="/exception"/>
    public void AddTo(Total total, DynamoItem item)
    {
        if (total.TryAdd(Judge(item.Result, Verdict.OfAll)) is { } fault) throw Failure(item.Key, item.Result, fault);
    }

    private static FieldCondition ConditionOf(string text) =>
        FieldCondition.Parse(text, out var violation) ?? throw DynamoBadRequestException.Of(violation!);

    private static string Checked(string path) =>
        FieldCondition.ValidatePath(path, "sum", "a summed field") is { } bad ? throw DynamoBadRequestException.Of(bad) : path;

    private static DynamoFormatException Failure(DynamoKey key, GetResult record, string fault) =>
        new($"the record {key} cannot be judged: {fault}", record.Context);

    private Verdict Judge(GetResult record, Func<Verdict, Verdict, Verdict> join)
    {
        if (record is { Values: [var only], Data.Count: 0 }) return Values.Judge(only);
        var ofData = Values.IsEmpty ? new([]) : Verdict.Unknown("the value is of a data type");
        return record.Values.Select(value => IsFound(value) ? Values.Judge(value) : default)
            .Concat(record.Data.Select(_ => ofData))
            .Aggregate(join);
    }
}
