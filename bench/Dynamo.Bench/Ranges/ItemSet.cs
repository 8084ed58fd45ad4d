using Dynamo.Client;

namespace Dynamo.Bench.Ranges;

/// <summary>Numbered items that fill collections of one size.</summary>
/// <param name="Name">The prefix of the collections' keys.</param>
/// <param name="Count">A multiple of the size.</param>
/// <param name="Size">The items in each collection.</param>
internal sealed record ItemSet(string Name, int Count, int Size)
{
    public const string Bucket = "items";
    public const int SmallSize = 100;

    public DynamoKey CollectionOf(int item, string bucket = Bucket) => new($"{Name}-{item / Size}", bucket);

    public DynamoSortKey SortOf(int item) => $"{item % Size:D9}";

    public DynamoKey KeyOf(int item) => CollectionOf(item) with { Sort = SortOf(item) };

    /// <summary>A permutation of the items, so that a load is no sequence of appends.</summary>
    public int Scrambled(int item) => (int)(item * 2654435761L % Count);
}
