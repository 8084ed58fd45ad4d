using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Losses;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Transfers;

/// <summary>
/// Ownership handoff: finds records that this node holds but does not own (any more), decides when to ask their owners about them, and which of them may be
/// dropped. The keys of a bucket whose N has changed go to their owners in the same way. Each event appends its effects to a list that the caller owns.
/// </summary>
/// <param name="view">The view until another is known.</param>
/// <param name="bucket">The options of a bucket that has none of its own.</param>
/// <param name="dropDelay">The time for which a partition must have belonged to other nodes.</param>
/// <remarks>All times are from one monotonic clock.</remarks>
internal sealed class HandOff(ClusterView view, BucketOptions bucket, TimeSpan dropDelay, IHoldings holdings)
{
    // A look at a partition of others reads one key. A round of looks is over in a minute, whatever the number of partitions. A node that leaves looks at all of
    // them at once: it only waits for this.
    private const int LeastPerLook = 16;
    private const int LooksPerRound = 64;
    private const string Delayed = "the other nodes are given time to hear of the change";

    // After a change, writes of coordinators that had not heard of it may still arrive for so long.
    private static readonly TimeSpan LateWrites = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PageRetry = TimeSpan.FromSeconds(5);
    private readonly Dictionary<int, TimeSpan> _strangeSince = [];
    private readonly Dictionary<int, string> _waiting = [];

    // Partitions that no look has found free of others' records since the last change of ring or buckets.
    private readonly HashSet<int> _unchecked = [];

    // This node's partitions in which a bucket with a smaller N may have left keys, and from when each is searched: at once after a change of ring or buckets, and
    // again when no late write can come.
    private readonly Dictionary<int, TimeSpan> _unswept = [];
    private readonly SortedDictionary<string, Giving> _buckets = new(StringComparer.Ordinal);
    private Placement _owners = new(view, bucket);
    private Giving? _giving;
    private TimeSpan? _changedAt;
    private int _changes;
    private int _next;

    private ClusterView View => _owners.View;

    private bool IsLeaving => View.State.Members.TryGetValue(View.Self, out var self) && self.Status == MemberStatus.Leaving;

    private IEnumerable<KeyValuePair<string, BucketMove>> MovingBuckets =>
        View.State.OpenMoves.Where(open => open.Value.Unfinished(View.State).Contains(View.Self));

    public void ViewChanged(ClusterView view)
    {
        var isNewToBuckets = !view.State.Ring.Equals(View.State.Ring) || !view.State.Buckets.SequenceEqual(View.State.Buckets)
            || view.State.OpenMoves.Count() != View.State.OpenMoves.Count();
        if (!view.State.Ring.IsSamePlan(View.State.Ring)) _buckets.Clear();
        foreach (var (name, giving) in _buckets.ToArray())
            if (view.State.OpenMoveOf(name)?.Id != giving.Bucket?.Move.Id) _buckets.Remove(name);
        if (view.Ring.PartitionCount != View.Ring.PartitionCount) ForgetPartitions();
        _owners = new Placement(view, bucket);
        if (!isNewToBuckets) return;
        _changes++;
        _changedAt = null;
        for (var partition = 0; partition < view.Ring.PartitionCount; partition++) _unswept[partition] = TimeSpan.Zero;
        _unchecked.UnionWith(_unswept.Keys);
    }

    /// <summary>The pause is over.</summary>
    public void Stepped(TimeSpan now, List<HandOffEffect> effects)
    {
        _changedAt ??= now;
        if (MovingBuckets.Any(open => TryGive(open.Key, open.Value, now, effects))) return;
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
        if (giving.Bucket is not null) BucketProved(asked, isProved: missing is not null && Unproved(asked, missing).Count == 0, effects);
        else if (giving.IsOutdated) effects.Add(HandOffEffect.GoOn.Instance);
        if (giving != _giving) return;
        // Under another ring the partition may be this node's again, or have other owners.
        if (missing is null || !asked.Parts.Select(p => p.Owner).SequenceEqual(_owners.Owners(giving.Partition)))
        {
            _waiting[giving.Partition] = "an owner did not answer";
            _giving = null;
            effects.Add(HandOffEffect.Rest.Instance);
            return;
        }
        var unproved = Unproved(asked, missing);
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
        foreach (var partition in _unchecked.Except(_waiting.Keys).Where(p => p != _giving?.Partition && IsStray(p)))
            yield return PartitionProgress.Waits(partition, "its turn");
        if (_giving is not null) yield return _giving.Progress(View.Ring, now);
        foreach (var (name, move) in MovingBuckets.Take(1))
        {
            var giving = _buckets.GetValueOrDefault(name);
            var why = WhyNotYet(move)
                ?? (giving?.Awaited is { } down ? $"node {down} is down" : now >= giving?.Began ? null : Delayed);
            yield return why is null ? giving!.Progress(View.Ring, now)
                : PartitionProgress.Waits(giving?.Partition ?? 0, $"bucket {name}: {why}");
        }
    }

    private HashSet<StorageKey> Unproved(HandOffEffect.Prove asked, IReadOnlyList<ImmutableArray<StorageKey>> missing) =>
    [
        .. from part in asked.Parts.Zip(missing)
           from key in part.Second
           group part.First.Owner by key into refusers
           where !_owners.For(refusers.Key).IsSafeWithout([.. refusers], View.State.OptionsOf(refusers.Key.Bucket, bucket).Quorum.W)
           select refusers.Key,
    ];

    // After a split, their numbers name other tokens.
    private void ForgetPartitions()
    {
        _strangeSince.Clear();
        _waiting.Clear();
        _unswept.Clear();
        _unchecked.Clear();
        _giving?.IsOutdated = true;
        _giving = null;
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
                _unchecked.Remove(partition);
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
        return _owners.Silent(partition) is { IsEmpty: false } silent ? $"owners that do not answer: {string.Join(", ", silent)}" : null;
    }

    private bool IsDelayed(int partition, TimeSpan now) => now - _strangeSince[partition] < dropDelay;

    private bool IsStray(int partition)
    {
        if (_owners.IsMine(partition)) return false;
        var (first, last) = View.Ring.Tokens(partition);
        return holdings.HasAny(first, last);
    }

    private bool IsUnswept(int partition, TimeSpan now) => _unswept.TryGetValue(partition, out var from) && now >= from && _owners.IsOwnerOfSomeOnly(partition);

    // A partition that is on its way to this node has no strays.
    private IEnumerable<KeySummary> Strays(int partition, IEnumerable<KeySummary> records) =>
        _owners.IsIncoming(partition) ? [] : records.Where(r => !_owners.IsOwner(View.Self, r.Key));

    // After a look at all partitions. Until others have heard of the last change, they may still send writes here.
    private bool HasHandedAllOff(TimeSpan now) =>
        IsLeaving && !View.Ring.IsNone && View.State.Ring.IsSettled && View.Ring.PartitionsOwnedBy(View.Self) == 0
        && now - _changedAt >= dropDelay && _waiting.Count == 0 && !holdings.HasHints
        && !OnlyCopies.AreAt(View.State, View.Self);

    // ---- giving the keys of a moving bucket to their owners

    private string? WhyNotYet(BucketMove move) =>
        !View.State.Ring.IsSettled ? "the ring change"
        : move.Unaware(View.State).ToArray() is [var first, ..]
            ? $"node {first} is down, or has not acknowledged the change of N" : null;

    private bool TryGive(string name, BucketMove move, TimeSpan now, List<HandOffEffect> effects)
    {
        if (WhyNotYet(move) is not null) return false;
        // Writes under the former N may still be in flight.
        if (!_buckets.TryGetValue(name, out var giving))
            _buckets[name] = giving = new Giving(0, _changes, now + dropDelay) { Bucket = (name, move) };
        if (now < giving.DueAt) return false;
        // A page that keeps failing must leave time for other handoffs.
        giving.DueAt = now + PageRetry;
        ImmutableArray<KeySummary> page = [.. holdings.PageOf(name, giving.Cursor)];
        if (page.IsEmpty)
        {
            effects.Add(new HandOffEffect.TellBucketMoved(name, move.With(View.Self, View.Ring.Epoch)));
            return false;
        }
        // A key needs only its own primaries, so the page ends before the first whose primary is down.
        giving.Awaited = DownPrimaryOf(page[0]);
        if (giving.Awaited is not null) return false;
        page = [.. page.TakeWhile(held => DownPrimaryOf(held) is null)];
        var parts = from held in page
                    from owner in _owners.For(held.Key).Primaries.ToArray()
                    where owner != View.Self
                    group held by owner into part
                    select new OwnersPart(part.Key, [.. part]);
        effects.Add(new HandOffEffect.Prove(giving, page, [.. parts]));
        return true;
    }

    private NodeId? DownPrimaryOf(KeySummary held) =>
        _owners.For(held.Key).Primaries.ToArray().Where(node => !View.IsHealthy(node)).Cast<NodeId?>().FirstOrDefault();

    private void BucketProved(HandOffEffect.Prove asked, bool isProved, List<HandOffEffect> effects)
    {
        effects.Add(isProved ? HandOffEffect.GoOn.Instance : HandOffEffect.Rest.Instance);
        if (!isProved) return;
        var (giving, last) = (asked.Of, asked.Strays[^1].Key);
        (giving.Partition, giving.DueAt) = (View.Ring.PartitionOf(last.Token), giving.Began);
        giving.Passed(last);
        giving.Gave(asked.Strays.Length, asked.Strays.Sum(held => (long)held.Bytes));
    }

    // ---- giving strays to their owners

    private void Give(Giving giving, List<HandOffEffect> effects)
    {
        var (first, last) = View.Ring.Tokens(giving.Partition);
        var page = _owners.UnownedBuckets(giving.Partition) is { } buckets
            ? holdings.PageOfBuckets(buckets, first, last, giving.Cursor)
            : holdings.Page(first, last, giving.Cursor);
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
