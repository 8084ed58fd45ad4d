namespace Dynamo.Client.Indexes;

/// <summary>A term under which a secondary index finds a value.</summary>
/// <param name="Text">Compared exactly, so normalize it first. It may have any length. Null: the term is skipped.</param>
/// <param name="Sort">Orders the matches of the term, for range queries: up to 512 bytes as a part of a tuple.</param>
public readonly record struct IndexTerm(string? Text, DynamoSortKey Sort = default)
{
    /// <summary>A term without a sort key.</summary>
    public static implicit operator IndexTerm(string? text) => new(text);
}
