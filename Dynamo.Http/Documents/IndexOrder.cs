namespace Dynamo.Http.Documents;

/// <summary>The declaration of an index.</summary>
/// <param name="Path">Field names, joined by dots. Each element of an array on the way gives a term.</param>
/// <param name="SortType">text, number or time. A sort path needs it.</param>
internal sealed record IndexOrder(string? Path, bool IgnoreCase = false, string? SortPath = null, string? SortType = null);
