namespace Dynamo.Core.Backup;

/// <summary>What a snapshot holds of one partition.</summary>
/// <param name="Hash">SHA-256 of the partition's items, in lower-case hex: equal replicas have equal ones.</param>
/// <param name="Bytes">Length of the items.</param>
internal sealed record PartDigest(int Partition, string Hash, long Records, long Bytes);
