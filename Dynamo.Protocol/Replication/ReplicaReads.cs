using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Protocol;

/// <summary>Reads whole sets from a replica. A set that is too large for one message travels in slices, which must advance.</summary>
internal static class ReplicaReads
{
    /// <param name="hintFor">Read the hint for this node instead of the replica's own record.</param>
    /// <param name="timeout">Of each slice.</param>
    /// <returns>Null: the record cannot be read.</returns>
    public static async Task<VersionSet?> ReadAsync(
        IActorRef replica, StorageKey key, NodeId? hintFor, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var (whole, last) = (VersionSet.Empty, (Dot?)null);
        do
        {
            var slice = await replica.Ask<SetSlice>(new SliceRequest(key, hintFor, last), timeout, cancellation);
            if (slice.Set is not { } set) return null;
            if (slice.Last is { } next && last is { } before && next.CompareTo(before) <= 0) return null;
            whole = whole.Merge(set);
            last = slice.Last;
        }
        while (last is not null);
        return whole;
    }

    /// <summary>Reads records of several keys. A set that does not fit beside others is answered by digest, to be read again; at least one set comes whole.</summary>
    public static async Task<ReadAnswers> ReadAsync(
        IActorRef replica, ImmutableArray<StorageKey> keys, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var answers = await replica.Ask<ReadAnswers>(
            new ReadBatch([.. keys.Select(k => new ReadItem(k, null, DigestOnly: false))]), timeout, cancellation);
        var places = answers.Answers;
        if (places.Length != keys.Length || places.Any(a => a.Set is not null) || places.All(a => a.IsFailed)) return answers;
        // None fitted, so the first is too large for any message.
        var first = places.IndexOf(places.First(a => !a.IsFailed));
        var set = await ReadAsync(replica, keys[first], hintFor: null, timeout, cancellation);
        return new ReadAnswers(places.SetItem(first, set is null ? ReadAnswer.Failed : new ReadAnswer(set, 0)));
    }
}
