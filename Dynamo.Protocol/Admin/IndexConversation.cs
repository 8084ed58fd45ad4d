using System.Collections.Immutable;
using Dynamo.Core.Indexes;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>Asks a node for the state of the declared indexes that it follows.</summary>
internal sealed record FollowersRequest : IWireMessage
{
    public static readonly FollowersRequest Instance = new();
}

internal sealed record FollowersReport(ImmutableArray<FollowerReport> Followers) : IWireMessage;

/// <param name="Version">Of the declaration's register.</param>
/// <param name="Failure">Empty while the follower makes progress.</param>
internal sealed record FollowerReport(
    string Bucket, string Name, long Version, IndexState State, long KeysRead, long? LagMs, int Unreadable, string Failure);

internal static class FollowersCodec
{
    public static void Write(ByteWriter to, FollowersReport m) => to.List(m.Followers, follower =>
    {
        to.Text(follower.Bucket);
        to.Text(follower.Name);
        to.Count(follower.Version);
        to.Byte((byte)follower.State);
        to.Count(follower.KeysRead);
        to.Optional(follower.LagMs, (_, ms) => to.Count(ms));
        to.Count(follower.Unreadable);
        to.Text(follower.Failure);
    });

    public static FollowersReport Read(ref ByteReader from) => new(from.List(8, static (ref item) => new FollowerReport(
        item.Text(), item.Text(), item.Count(), item.OneOf<IndexState>(), item.Count(),
        item.Optional(static (ref lag) => lag.Count()), item.Int(), item.Text())));
}
