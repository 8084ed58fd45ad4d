using Dynamo.Client;

namespace Dynamo.Bench.Ranges;

/// <summary>The numbered items of one collection.</summary>
/// <param name="Name">The collection's key.</param>
internal sealed record ItemSet(string Name, int Count)
{
    public const string Bucket = "items";

    public static DynamoSortKey SortOf(int item) => $"{item:D9}";

    public DynamoKey Collection(string bucket = Bucket) => new(Name, bucket);

    public DynamoKey KeyOf(int item) => Collection() with { Sort = SortOf(item) };

    /// <summary>A permutation of the items, so that a load is no sequence of appends.</summary>
    public int Scrambled(int item) => (int)(item * 2654435761L % Count);
}
