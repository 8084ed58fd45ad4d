namespace Dynamo.Core.Losses;

/// <summary>The records of one bucket that a node has set aside.</summary>
/// <param name="Bucket">The bucket's name.</param>
/// <param name="Records">All of them, tombstones included.</param>
/// <param name="Uncovered">
/// Those with a value that no reachable replica holds or has replaced. Keys that were deleted and reaped since count too.
/// </param>
public readonly record struct OldRecordCount(string Bucket, long Records, long Uncovered);
