using System.Collections.Immutable;
using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Transfers;

/// <summary>
/// Ownership handoff: finds records that this node holds but does not own (any more), decides when to ask their owners about them, and which of them may be
/// dropped. Each event appends its effects to a list that the caller owns.
/// </summary>
/// <param name="view">The view until another is known.</param>
/// <param name="bucket">The options of a bucket that has none of its own.</param>
/// <param name="dropDelay">The time for which a partition must have belonged to other nodes.</param>
/// <remarks>All times are from one monotonic clock.</remarks>
public sealed class HandOff(ClusterView view, BucketOptions bucket, TimeSpan dropDelay, IHoldings holdings)
{
    // A look at a partition of others reads one key. A round of looks is over in a minute, whatever the number of partitions. A node that leaves looks at all of
    // them at once: it only waits for this.
    private const int LeastPerLook = 16;
    private const int LooksPerRound = 64;
    private const string Delayed = "the other nodes are given time to hear of the change";

    // After a change, writes of coordinators that had not heard of it may still arrive for so long.
    private static readonly TimeSpan LateWrites = TimeSpan.FromMinutes(1);
    private readonly Dictionary<int, TimeSpan> _strangeSince = [];
    private readonly Dictionary<int, string> _waiting = [];

    // This node's partitions in which a bucket with a smaller N may have left keys, and from when each is searched: at once after a change of ring or buckets, and
    // again when no late write can come.
    private readonly Dictionary<int, TimeSpan> _unswept = [];
    private Placement _owners = new(view, bucket);
    private Giving? _giving;
    private TimeSpan? _changedAt;
    private int _changes;
    private int _next;

    private ClusterView View => _owners.View;

    private bool IsLeaving => View.State.Members.TryGetValue(View.Self, out var self) && self.Status == MemberStatus.Leaving;

    public void ViewChanged(ClusterView view)
    {
        var isNewToBuckets = !view.State.Ring.Equals(View.State.Ring) || !view.State.Buckets.SequenceEqual(View.State.Buckets)
            || view.Resizes.IsEmpty != View.Resizes.IsEmpty;
        _owners = new Placement(view, bucket);
        if (!isNewToBuckets) return;
        _changes++;
        _changedAt = null;
        for (var partition = 0; partition < view.Ring.PartitionCount; partition++) _unswept[partition] = TimeSpan.Zero;
    }

    /// <summary>The pause is over.</summary>
    public void Stepped(TimeSpan now, List<HandOffEffect> effects)
    {
        _changedAt ??= now;
        if (!View.Ring.IsNone) _giving ??= Look(now);
        if (_giving is { } giving)
        {
            Give(giving, effects);
            return;
        }
        if (HasHandedAllOff(now)) effects.Add(HandOffEffect.TellAllHandedOff.Instance);
        effects.Add(HandOffEffect.Rest.Instance);
    }

    /// <param name="missing">The keys that each owner still does not hold; null: one of them did not answer.</param>
    public void Proved(HandOffEffect.Prove asked, IReadOnlyList<ImmutableArray<StorageKey>>? missing, List<HandOffEffect> effects)
    {
        var giving = asked.Of;
        if (giving != _giving) return;
        // Under another ring the partition may be this node's again, or have other owners.
        if (missing is null || !asked.Parts.Select(p => p.Owner).SequenceEqual(_owners.Owners(giving.Partition)))
        {
            _waiting[giving.Partition] = "an owner did not answer";
            _giving = null;
            effects.Add(HandOffEffect.Rest.Instance);
            return;
        }
        var unproved = missing.SelectMany(m => m).ToHashSet();
        var proved = Strays(giving.Partition, asked.Strays).Where(r => !unproved.Contains(r.Key)).ToImmutableArray();
        if (asked.Strays.Length > 0) giving.Gave(proved.Length, proved.Sum(r => (long)r.Bytes));
        effects.Add(proved.IsEmpty ? HandOffEffect.GoOn.Instance : new HandOffEffect.Drop(proved));
    }

    /// <summary>The store has dropped the records, or could not.</summary>
    public void Dropped(List<HandOffEffect> effects) => effects.Add(HandOffEffect.GoOn.Instance);

    /// <summary>The progress of each partition of other nodes that waits, and of the one being searched.</summary>
    public IEnumerable<PartitionProgress> Progress(TimeSpan now)
    {
        foreach (var (partition, why) in _waiting.Where(w => w.Key != _giving?.Partition).OrderBy(w => w.Key))
            yield return PartitionProgress.Waits(partition, why == Delayed && !IsDelayed(partition, now) ? "its turn" : why);
        if (_giving is not null) yield return _giving.Progress(View.Ring, now);
    }

    // ---- finding records that are not this node's

    private Giving? Look(TimeSpan now)
    {
        var toLook = IsLeaving ? View.Ring.PartitionCount : Math.Min(View.Ring.PartitionCount, Math.Max(LeastPerLook, View.Ring.PartitionCount / LooksPerRound));
        for (var looked = 0; looked < toLook; looked++)
        {
            var partition = _next % View.Ring.PartitionCount;
            _next = partition + 1;
            if (!IsStray(partition) && !IsUnswept(partition, now))
            {
                _strangeSince.Remove(partition);
                _waiting.Remove(partition);
                continue;
            }
            if (WhyNotYet(partition, now) is not { } why) return new Giving(partition, _changes, now);
            if (!_owners.IsMine(partition)) _waiting[partition] = why;
        }
        return null;
    }

    private string? WhyNotYet(int partition, TimeSpan now)
    {
        // Coordinators that have not heard of the change yet may still ask here.
        _strangeSince.TryAdd(partition, now);
        if (IsDelayed(partition, now)) return Delayed;
        if (IsReadDuringResize(partition)) return "a change of N to complete";
        return _owners.Silent(partition) is { IsEmpty: false } silent ? $"owners that do not answer: {string.Join(", ", silent)}" : null;
    }

    private bool IsDelayed(int partition, TimeSpan now) => now - _strangeSince[partition] < dropDelay;

    // Gets ask the former primaries until every node has backfilled.
    private bool IsReadDuringResize(int partition) => View.Ring.IsPrimary(View.Self, partition, View.Resizes.MaxN);

    private bool IsStray(int partition)
    {
        if (_owners.IsMine(partition)) return false;
        var (first, last) = View.Ring.Tokens(partition);
        return holdings.HasAny(first, last);
    }

    private bool IsUnswept(int partition, TimeSpan now) => _unswept.TryGetValue(partition, out var from) && now >= from && _owners.IsOwnerOfSomeOnly(partition);

    // A partition that is on its way to this node has no strays.
    private IEnumerable<KeySummary> Strays(int partition, IEnumerable<KeySummary> records) =>
        _owners.IsIncoming(partition) || IsReadDuringResize(partition) ? []
        : records.Where(r => !_owners.IsOwner(View.Self, r.Key));

    // After a look at all partitions. Until others have heard of the last change, they may still send writes here.
    private bool HasHandedAllOff(TimeSpan now) =>
        IsLeaving && !View.Ring.IsNone && View.State.Ring.IsSettled && View.Ring.PartitionsOwnedBy(View.Self) == 0
        && now - _changedAt >= dropDelay && _waiting.Count == 0 && !holdings.HasHints;

    // ---- giving them to their owners

    private void Give(Giving giving, List<HandOffEffect> effects)
    {
        var (first, last) = View.Ring.Tokens(giving.Partition);
        var page = holdings.Page(first, last, giving.Cursor);
        if (page.Count == 0 || !_owners.Silent(giving.Partition).IsEmpty)
        {
            End(giving, isLookedThrough: page.Count == 0, effects);
            return;
        }
        var strays = Strays(giving.Partition, page).ToImmutableArray();
        giving.Passed(page[^1].Key);
        effects.Add(new HandOffEffect.Prove(giving, strays, [.. _owners.Owners(giving.Partition).Select(o => PartOf(o, strays))]));
    }

    private OwnersPart PartOf(NodeId owner, ImmutableArray<KeySummary> strays) => new(owner, [.. strays.Where(r => _owners.IsOwner(owner, r.Key))]);

    private void End(Giving giving, bool isLookedThrough, List<HandOffEffect> effects)
    {
        if (!IsStray(giving.Partition)) _waiting.Remove(giving.Partition);
        if (giving.Dropped > 0) effects.Add(new HandOffEffect.TellHandedOff(giving.Partition, giving.Dropped));
        if (isLookedThrough && giving.FoundNothing && giving.Change == _changes && _changedAt + LateWrites is { } last)
        {
            if (giving.Began >= last) _unswept.Remove(giving.Partition);
            else _unswept[giving.Partition] = last;
        }
        _giving = null;
        effects.Add(HandOffEffect.GoOn.Instance);
    }
}
