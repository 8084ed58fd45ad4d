using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.AntiEntropy;

/// <summary>
/// Maintains the hash trees of the node's store: loads the last checkpoint and replays the journal, or else builds them
/// from the summaries; then applies each commit. Also reads the store for comparisons.
/// </summary>
/// <param name="owner">The actor that uses the trees; receives <see cref="CommitsCame"/> and <see cref="ScanCame"/>.</param>
internal sealed class TreeKeeper(DynamoSettings settings, IStorageEngine engine, DamagedRecords damaged, BackgroundPace pace, IActorRef owner, ILoggingAdapter log)
{
    private const int KeysPerRead = 1000;

    // A page is compared in one turn, and held in memory several times meanwhile.
    private const int LeafPageBytes = 256 << 10;

    // Bounds the journal, and its replay after a restart, to about 20 MB. A checkpoint takes up to 10 MB.
    private const int ChangesPerCheckpoint = 1_000_000;
    private readonly CommitFeed _commits = new(() => owner.Tell(CommitsCame.Instance, ActorRefs.NoSender));
    private ReplicaForests _forests = new(settings.Partitions, settings.Bucket.Quorum.N, []);
    private ClusterState _state = ClusterState.Empty;
    private long _lastCommit;
    private long _journaled;

    // Changes ahead of the scan while its next page is on the way, which includes those up to some commit.
    private readonly List<(long Commit, RecordChange Change)> _ahead = [];
    private bool _isScanning;

    // The cause of the scan's failure that is logged already.
    private string? _told;

    /// <summary>The trees of all keys.</summary>
    public Forest Forest => _forests.All;

    /// <inheritdoc cref="ReplicaForests.SharedWith"/>
    public Forest SharedWith(NodeId? peer, ClusterView view) => _forests.SharedWith(peer, view);

    /// <inheritdoc cref="ReplicaForests.SentTo"/>
    public Forest SentTo(string datacenter) => _forests.SentTo(datacenter);

    public void Start()
    {
        // Watch first: later commits are reported here, and no saved tree includes them.
        engine.Watch(_commits.Add);
        _lastCommit = engine.LastCommit;
        try
        {
            if (engine.LoadTrees() is { } checkpoint)
            {
                _forests = ReplicaForests.Load(checkpoint);
                engine.ReplayCommits(checkpoint.Commit, _lastCommit, Apply);
            }
        }
        catch (Exception e) when (e is MalformedBytesException or StoreException)
        {
            log.Warning("the hash trees are rebuilt, because their checkpoint cannot be read: {0}", e.Message);
            _forests = _forests.Emptied();
        }
        ScanOn();
    }

    public void Stop() => engine.Watch(_ => { });

    public void TakeCommits()
    {
        var (commits, last) = _commits.TakeAll();
        foreach (var commit in commits)
        {
            if (commit.IsReset) Rebuild(_forests.Emptied());
            else if (commit.Number <= _lastCommit) continue;
            Apply(commit);
            _lastCommit = commit.Number;
        }
        _lastCommit = Math.Max(_lastCommit, last);
        if (Forest.IsBuilt && _journaled >= ChangesPerCheckpoint) Checkpoint();
    }

    /// <summary>Fits the trees to the cluster's partitions and to each bucket's N.</summary>
    public void Reshape(ClusterState state)
    {
        _state = state;
        var fitting = _forests.For(state, settings.Bucket, engine.Figures.Keys, settings.Cluster.Name);
        if (fitting != _forests) Rebuild(fitting);
    }

    /// <summary>Reads the next records of the scan; the owner receives them as <see cref="ScanCame"/>.</summary>
    public void ScanOn()
    {
        if (_isScanning || Forest.IsBuilt) return;
        var (forest, commits, to) = (Forest, _commits, owner);
        _isScanning = true;
        var page = _forests.Move is { } move
            ? engine.ListInOrder(move.NextPage, move.Prefix, settings.AntiEntropy.ScanBatch, Deliver)
            : engine.ScanInOrder(
                KeyRange.All.First, KeyRange.All.Last, forest.ScannedTo, settings.AntiEntropy.ScanBatch, Deliver);
        page.ContinueWith(
            failed => to.Tell(new ScanCame(forest, [], 0, failed.Exception!.GetBaseException()), ActorRefs.NoSender),
            CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

        void Deliver(IReadOnlyList<KeySummary> keys) =>
            to.Tell(new ScanCame(forest, keys, commits.Last, null), ActorRefs.NoSender);
    }

    /// <returns>The pause before the scan continues; null: it already continues, or is over.</returns>
    public TimeSpan? Scanned(ScanCame came)
    {
        if (came.Of != Forest) return null;
        _isScanning = false;
        if (came.Failure is null)
            _forests.Scanned(came.Records, _ahead.Where(a => a.Commit > came.LastCommit).Select(a => a.Change));
        _ahead.Clear();
        if (came.Failure is not null) return OnFailure(came.Failure);
        _told = null;
        if (!Forest.IsBuilt) return pace.Stretch(settings.AntiEntropy.ScanPause);
        log.Debug("the hash trees are built");
        Checkpoint();
        Reshape(_state);
        return null;
    }

    /// <summary>The store's version set of a key; null: the record cannot be read.</summary>
    public VersionSet? TryRead(StorageKey key) => damaged.TryRead(engine, new RecordKey(key))?.Versions;

    /// <summary>Reads records in parallel, for the calls of <see cref="TryRead"/> that follow.</summary>
    public void Preload(IEnumerable<StorageKey> keys)
    {
        if (engine.HasSlowReads) engine.Preload([.. keys.Select(key => new KeyRead(new RecordKey(key)))]);
    }

    /// <summary>Reads the own keys that a peer's page covers, and cuts both pages where the shorter one ends.</summary>
    public (IEnumerable<KeyValuePair<StorageKey, ulong>> Theirs, LeafPage Ours) Align(LeafKeys asked, KeyDigests answer)
    {
        var theirs = new LeafPage([], Math.Min(answer.Leaves, asked.Leaves.Length), answer.CutAt);
        foreach (var (key, digest) in answer.Keys) theirs.Digests[key] = digest;
        var ours = PageOf(asked with { Leaves = asked.Leaves[..(theirs.CutAt is null ? theirs.Leaves : 1)] }, theirs.CutAt);
        var end = ours.Leaves == 0 ? default : Forest.Tokens(asked.Partition, asked.Leaves[ours.Leaves - 1]).Last;
        return (theirs.Within(ours, end), ours);
    }

    public TreeDifferences Compare(TreeRoots roots, Placement owners)
    {
        var shared = SharedWith(roots.From, owners.View);
        var (differing, notCompared) = TreeAnswers.Compare(roots.Epoch, roots.Roots.Select(r => new RootHash(r.Partition, r.Root)), owners, shared);
        return new TreeDifferences(differing, notCompared);
    }

    /// <summary>As many keys as fit one message.</summary>
    public KeyDigests Answer(LeafKeys asked)
    {
        var page = PageOf(asked, upTo: null);
        return new([.. page.Digests.Select(d => new KeyDigest(d.Key, d.Value))], page.Leaves) { CutAt = page.CutAt };
    }

    private void Rebuild(ReplicaForests unbuilt)
    {
        (_forests, _isScanning) = (unbuilt, false);
        _ahead.Clear();
        ScanOn();
    }

    // If the save fails, the former checkpoint and its journal stay valid.
    private void Checkpoint()
    {
        _journaled = 0;
        engine.SaveTreesAsync(() => _forests.Save(_lastCommit));
    }

    private void Apply(Committed commit)
    {
        _journaled += commit.Changes.Length + 1;
        foreach (var change in commit.Changes)
            if (!_forests.TryApply(change) && _isScanning) _ahead.Add((commit.Number, change));
    }

    private LeafPage PageOf(LeafKeys asked, StorageKey? upTo)
    {
        var leaves = engine.PreloadingSummaries(TreeAnswers.Tokens(asked.Partition, asked.Leaves, Forest))
            .Select(leaf => Summaries(new KeyRange(leaf.First, leaf.Last, asked.After)));
        return LeafPage.Of(leaves, LeafPageBytes, upTo);
    }

    private IEnumerable<KeySummary> Summaries(KeyRange range)
    {
        while (damaged.ScanSummaries(engine, range, KeysPerRead) is [.., var last] page)
        {
            foreach (var summary in page) yield return summary;
            range = range with { After = last.Key };
        }
    }

    // Until the scan succeeds, the node takes no part in anti-entropy for keys beyond this point.
    private TimeSpan? OnFailure(Exception failure)
    {
        // Only the scan of all keys can skip damage.
        if (_forests.Move is not null && failure is StoreException { IsOfDisk: false })
        {
            Rebuild(_forests.Emptied());
            return null;
        }
        if (failure is StoreException { Damaged: { } key } damage)
        {
            damaged.Tell(damage);
            _forests.Skip(key);
            ScanOn();
            return null;
        }
        var pause = settings.AntiEntropy.Interval;
        if (_told != failure.Message)
            log.Error(failure, "the hash trees cannot be built: {0}. The scan is tried again every {1} s", failure.Message, pause.TotalSeconds);
        _told = failure.Message;
        return pause;
    }
}

/// <summary>Commits wait to be applied to the trees.</summary>
internal sealed record CommitsCame
{
    public static readonly CommitsCame Instance = new();
}

/// <param name="Of">The trees that the scan builds.</param>
/// <param name="LastCommit">The last commit that the records include.</param>
/// <param name="Failure">Null: the read succeeded; with no records, the scan is over.</param>
internal sealed record ScanCame(Forest Of, IReadOnlyList<KeySummary> Records, long LastCommit, Exception? Failure);
