using Dynamo.Core.Buckets;

namespace Dynamo.Core.Calls;

/// <summary>A request's permission to go around a slow replica. Clients and coordinators apply the same rule.</summary>
/// <param name="N">The replicas that it may choose from.</param>
/// <param name="MinLag">The lag that it accepts at any node; see <see cref="NodeLags"/>.</param>
internal readonly record struct Steering(int N, TimeSpan MinLag)
{
    /// <summary>For requests that all replicas coordinate equally well.</summary>
    public static readonly TimeSpan ShortLag = TimeSpan.FromMilliseconds(10);

    /// <summary>Above the noise of a healthy cluster, for writes that gain from meeting in one store.</summary>
    public static readonly TimeSpan LongLag = TimeSpan.FromMilliseconds(100);

    /// <returns>Null: with R + W ≤ N, only the first replica is likely to hold the last write.</returns>
    public static Steering? OfGet(QuorumRules quorum) => quorum.R + quorum.W > quorum.N ? new(quorum.N, ShortLag) : null;

    /// <param name="isConditional">Conditional puts exclude each other only in the first replica's store.</param>
    /// <param name="isPlain">It stores a value beside any siblings: no delete, update or last-write-wins put.</param>
    /// <returns>Null: the put stays with its first replica.</returns>
    public static Steering? OfPut(QuorumRules quorum, bool isConditional, bool isPlain) =>
        isConditional || OfGet(quorum) is null ? null : new(quorum.N, isPlain ? ShortLag : LongLag);
}
