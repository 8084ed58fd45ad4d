namespace Dynamo.Core.Storage;

/// <summary>Why a node's store refuses a request.</summary>
internal enum StoreRefusal
{
    /// <summary>The node is handing off its records before a stop.</summary>
    HandingOff,

    /// <summary>The sender is a removed or misconfigured node.</summary>
    FencedSender,

    /// <summary>The request would time out while it waits for the running commit.</summary>
    HungDisk,

    /// <summary>The write would change a linearizable key without a round.</summary>
    BypassesRounds,

    FullDisk,
}

/// <summary>What one write of a batch adds to the store.</summary>
internal enum WriteContent
{
    /// <summary>A value from a client or a linked site.</summary>
    NewValue,

    /// <summary>A value that another node of this cluster holds: a repair, a hint or a transfer.</summary>
    CopiedValue,

    Tombstones,
}

/// <summary>
/// Decides whether a node's store takes a request, from the store's condition when the request arrives. Each method
/// returns the first reason to refuse, or null. The commit may still fail, and checks <see cref="DiskRoomRules"/> itself.
/// </summary>
/// <param name="RequestTimeout">Null: requests wait for any commit.</param>
internal readonly record struct StoreAdmission(
    bool IsHandingOff, bool IsSenderFenced, DiskRoom Room, TimeSpan? RequestTimeout)
{
    public bool IsDiskFull => Room >= DiskRoom.Full;

    /// <summary>Judges the reads of gets, and listings.</summary>
    public StoreRefusal? WhyNotRead(bool allowsStale)
    {
        // Fallbacks acknowledge the writes that this node refuses, so its records may be stale.
        if (IsHandingOff && !allowsStale) return StoreRefusal.HandingOff;
        return null;
    }

    /// <summary>Judges a batch of writes as a whole. If it passes, <see cref="WhyNotWrite"/> judges each write.</summary>
    /// <param name="isAntiEntropy">All its writes are of anti-entropy, whose records a peer keeps.</param>
    public StoreRefusal? WhyNotBatch(bool isAntiEntropy)
    {
        if (IsHandingOff && !isAntiEntropy) return StoreRefusal.HandingOff;
        if (IsSenderFenced) return StoreRefusal.FencedSender;
        return null;
    }

    public StoreRefusal? WhyNotWrite(WriteContent content, bool bypassesRounds)
    {
        if (bypassesRounds) return StoreRefusal.BypassesRounds;
        if (content == WriteContent.NewValue && IsDiskFull) return StoreRefusal.FullDisk;
        if (content == WriteContent.CopiedValue && Room >= DiskRoom.DeletesOnly) return StoreRefusal.FullDisk;
        return null;
    }

    /// <summary>Judges the writes that this node coordinates, for which its store mints the dots.</summary>
    /// <param name="commitDelay">See <see cref="IStorageEngine.CommitDelay"/>.</param>
    public StoreRefusal? WhyNotMint(TimeSpan commitDelay)
    {
        if (IsHandingOff) return StoreRefusal.HandingOff;
        // The write would time out in doubt. A refusal lets another node coordinate it.
        if (IsHung(commitDelay)) return StoreRefusal.HungDisk;
        return null;
    }

    /// <summary>Judges the steps of linearizable rounds.</summary>
    /// <param name="commitDelay">See <see cref="IStorageEngine.CommitDelay"/>.</param>
    /// <param name="timeLeft">Until the rounds' deadline. Null: they have none, or another node coordinates them.</param>
    public StoreRefusal? WhyNotSteps(TimeSpan commitDelay, TimeSpan? timeLeft)
    {
        if (IsHandingOff) return StoreRefusal.HandingOff;
        if (IsSenderFenced) return StoreRefusal.FencedSender;
        // A round would wait for this store until its deadline, although another primary could coordinate it.
        if (timeLeft is { } left && commitDelay >= left && IsHung(commitDelay)) return StoreRefusal.HungDisk;
        return null;
    }

    private bool IsHung(TimeSpan commitDelay) => RequestTimeout is { } timeout && commitDelay >= timeout;
}
