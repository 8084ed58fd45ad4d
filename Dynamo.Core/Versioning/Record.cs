using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Versioning;

/// <summary>
/// One store's record of one key: the version set, and the start of the store's current tenure of the key (0: it has minted no dot since
/// it took the key on). The tenure is local to the store and never sent.
/// </summary>
internal sealed record Record(long TenureStart, VersionSet Versions)
{
    // Reads and hash trees ask for it again and again. 0: not computed yet, or the set is empty.
    private ulong _digest;

    // A changed copy has another digest.
    private Record(Record original) => (TenureStart, Versions) = (original.TenureStart, original.Versions);

    /// <summary>The digest, if it is known already; otherwise 0.</summary>
    public ulong KeptDigest { init => _digest = value; }

    /// <summary>The bytes of its binary form; 0: nobody has read or written that yet.</summary>
    public int EncodedBytes { get; set; }

    /// <summary>The commit that stored this record, if its bucket had a feed then; otherwise 0.</summary>
    public long FeedAt { get; set; }

    public static readonly Record None = new(0, VersionSet.Empty);

    /// <summary><see cref="VersionCodec.Digest(StorageKey, VersionSet)"/> of the set, computed once.</summary>
    /// <param name="key">The record's own.</param>
    public ulong Digest(StorageKey key) => _digest != 0 ? _digest : _digest = VersionCodec.Digest(key, Versions);

    public bool Equals(Record? other) => other is not null && TenureStart == other.TenureStart && Versions.Equals(other.Versions);

    public override int GetHashCode() => HashCode.Combine(TenureStart, Versions);

    /// <summary>Merges in another replica's set.</summary>
    public Record Merge(VersionSet incoming, ConflictMode mode = ConflictMode.Siblings)
    {
        var merged = Versions.Merge(incoming, mode);
        return ReferenceEquals(merged, Versions) ? this : this with { Versions = merged };
    }

    /// <summary>
    /// Coordinates a write: mints its dot in this store's tenure. <paramref name="nextSequence"/> is called at most once, when the store
    /// begins a tenure; the store saves its sequence in the same transaction as the record. A write that is here already keeps its dot.
    /// </summary>
    public Record Put(Write write, StoreId store, Func<long> nextSequence, out Dot dot)
    {
        if (Versions.Holding(write.WriteId) is { } here)
        {
            dot = here.Dot;
            return this;
        }
        var begun = Begun(nextSequence);
        dot = begun.NextDot(store, write.Context);
        return begun with { Versions = Versions.Put(write, dot) };
    }

    /// <summary>The record with a tenure of this store.</summary>
    public Record Begun(Func<long> nextSequence) => TenureStart > 0 ? this : this with { TenureStart = nextSequence() };

    /// <summary>The dot of the next write of a record that has begun its tenure.</summary>
    public Dot NextDot(StoreId store, CausalContext context)
    {
        var tenure = new Tenure(store, TenureStart);
        // The client's context may name dots of this tenure that the store does not know: then the store has lost its tail, which a new
        // store id guards against. Counting on from the greater of the two avoids using a dot twice even then.
        return new Dot(tenure, Math.Max(Versions.Clock.LastOf(tenure), context.LastOf(tenure)) + 1);
    }

    /// <summary>
    /// True when <paramref name="other"/> names a dot of this store that the store does not know: it has lost its tail, or is an old copy, and would
    /// mint dots again that others have seen.
    /// </summary>
    /// <param name="sequence">The store's current sequence.</param>
    public bool IsBehind(CausalContext other, StoreId store, long sequence)
    {
        foreach (var entry in other.Vector)
            if (IsUnknown(new DotRun(entry.Tenure, 1, entry.Count), store, sequence)) return true;
        foreach (var run in other.Cloud)
            if (IsUnknown(run, store, sequence)) return true;
        return false;
    }

    private bool IsUnknown(DotRun run, StoreId store, long sequence)
    {
        var isOfRound = run.Tenure == Ballots.WriterOf(store, run.Tenure.Start);
        if (run.Tenure.Store != store && !isOfRound) return false;
        if (run.Tenure.Start > sequence) return true;
        // A round's commit may reach other stores first, but its promise never does.
        return run.Tenure.Start == TenureStart && (isOfRound ? run.Last > Versions.Promised() : !Versions.Clock.Covers(run));
    }
}
