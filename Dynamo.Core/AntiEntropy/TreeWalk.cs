using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Core.AntiEntropy;

/// <summary>Which way an exchange copies the sets that differ.</summary>
internal enum ExchangeDirection
{
    Both,

    /// <summary>Nothing is sent to the peer, so a peer with a full disk can serve as a source.</summary>
    Pull,

    /// <summary>Nothing is fetched from the peer, and every partition that differs is walked.</summary>
    Push,
}

/// <summary>Counts of what one walk compared and what differed.</summary>
internal record struct WalkFigures(int Partitions, int HashesCompared, int KeysCompared, int KeysDiffering);

/// <summary>
/// The walk of one exchange: from roots that differ down to leaves that differ, level by level, then to the keys in them.
/// <see cref="NextQuestion"/> returns the same question until it is answered.
/// </summary>
/// <remarks>
/// While clients write, the trees of two owners always differ, since some writes are on their way. To walk all of them each time would cost a tenth of the nodes' work. So
/// the walk ends after some partitions in a row in which no key differed, and the next one begins further on (<see cref="ExchangeTurns"/>).
/// </remarks>
internal sealed class TreeWalk(Forest forest)
{
    public const int NodesPerQuestion = 256;
    public const int LeavesPerQuestion = 64;
    // With fewer leaves that differ, a repair key by key takes only a few round trips.
    private const int MinLeavesToStream = 4 * LeavesPerQuestion;

    private readonly Queue<int> _partitions = [];
    private readonly Queue<(int Level, ImmutableArray<int> Nodes, StorageKey? After)> _open = [];
    private int _partition;
    private int _mostInVain;

    // Partitions that the walk still begins if no key differs.
    private int _partitionsLeft;
    private WalkFigures _figures;

    // Of the current partition, until its first keys are compared: the leaves seen in use, and those that differ.
    private (int Used, int Differing) _leaves;

    /// <summary>The walk skips a partition of which one side lacks most keys, because a stream copies it faster.</summary>
    public bool MayStream { get; init; }

    /// <summary>Keys that only the receiving node has do not count as differing.</summary>
    public ExchangeDirection Direction { get; init; }

    /// <summary>The skipped partitions of which this node lacks most keys.</summary>
    public ImmutableArray<int> ToStream { get; private set; } = [];

    /// <summary>A partition was left to a stream, in either direction.</summary>
    internal bool HasSkipped { get; private set; }

    /// <summary>The walk has ended before the last partition whose root differs.</summary>
    internal bool HasEndedEarly => _partitions.Count > 0;

    public WalkFigures Figures => _figures;

    /// <param name="partitions">Partitions whose roots differ.</param>
    /// <param name="mostInVain">The walk ends after this many partitions in a row in which no key differed.</param>
    public void Begin(ImmutableArray<int> partitions, int mostInVain)
    {
        _mostInVain = _partitionsLeft = mostInVain;
        foreach (var partition in partitions) _partitions.Enqueue(partition);
        _figures.Partitions = partitions.Length;
    }

    /// <returns>An <see cref="ExchangeEffect.AskHashes"/> or <see cref="ExchangeEffect.AskKeys"/>; null when the walk is over.</returns>
    public ExchangeEffect? NextQuestion()
    {
        if (_open.Count == 0)
        {
            if (_partitionsLeft == 0 || !_partitions.TryDequeue(out _partition)) return null;
            _partitionsLeft--;
            _open.Enqueue((0, [0], null));
            _leaves = default;
        }
        var (level, nodes, after) = _open.Peek();
        return level == forest.Depth ? new ExchangeEffect.AskKeys(_partition, nodes) { After = after }
            : new ExchangeEffect.AskHashes(_partition, level, nodes);
    }

    /// <summary>Takes the peer's hashes below the nodes of the last question; the walk goes on where ours differ.</summary>
    /// <returns>False when they do not answer that question: the peer may have lost its trees.</returns>
    public bool TryAnswer(ImmutableArray<ulong> hashes)
    {
        if (!_open.TryPeek(out var asked) || hashes.Length != asked.Nodes.Length * HashTree.Fanout) return false;
        var (level, nodes, _) = _open.Dequeue();
        var differing = ImmutableArray.CreateBuilder<int>();
        for (var i = 0; i < nodes.Length; i++)
        {
            var ours = forest.Children(_partition, level, nodes[i]);
            if (level + 1 == forest.Depth) CountLeaves(ours, hashes.AsSpan(i * HashTree.Fanout, HashTree.Fanout));
            for (var child = 0; child < HashTree.Fanout; child++)
                if (ours[child] != hashes[(i * HashTree.Fanout) + child]) differing.Add((nodes[i] * HashTree.Fanout) + child);
        }
        _figures.HashesCompared += hashes.Length;
        var perQuestion = level + 1 == forest.Depth ? LeavesPerQuestion : NodesPerQuestion;
        foreach (var chunk in differing.Chunk(perQuestion)) _open.Enqueue((level + 1, [.. chunk], null));
        return true;
    }

    /// <summary>Compares the keys in the leaves of the last question, with their digests, at the peer and here.</summary>
    /// <param name="leaves">The number of leaves that are answered, from the first; the others are asked for again.</param>
    /// <param name="isShared">Whether both nodes should hold the key: one of them may own no keys of a bucket with few replicas.</param>
    /// <param name="cutAt">See <see cref="LeafPage.CutAt"/>.</param>
    /// <returns>The keys that only one side has, or whose digests differ.</returns>
    public IReadOnlyList<StorageKey> Answer(
        IEnumerable<KeyValuePair<StorageKey, ulong>> theirs, IReadOnlyDictionary<StorageKey, ulong> ours, int leaves,
        Func<StorageKey, bool> isShared, StorageKey? cutAt = null)
    {
        var (level, asked, _) = _open.Dequeue();
        if (leaves < asked.Length) _open.Enqueue((level, asked[leaves..], cutAt));
        var all = new Dictionary<StorageKey, ulong>();
        foreach (var (key, digest) in theirs) all[key] = digest;
        _figures.KeysCompared += all.Count + ours.Keys.Count(k => !all.ContainsKey(k));
        var differing = ours.Where(o => all.GetValueOrDefault(o.Key) != o.Value).Select(o => o.Key)
            .Concat(all.Keys.Where(k => !ours.ContainsKey(k))).Where(k => isShared(k) && CanBeSent(k)).ToList();
        _figures.KeysDiffering += differing.Count;
        if (TrySkipForStream(differing, ours, all, isCut: cutAt is not null)) return [];
        if (differing.Count > 0) _partitionsLeft = _mostInVain;
        return differing;

        bool CanBeSent(StorageKey key) => Direction switch
        {
            ExchangeDirection.Pull => all.ContainsKey(key),
            ExchangeDirection.Push => ours.ContainsKey(key),
            _ => true,
        };
    }

    private void CountLeaves(ulong[] ours, ReadOnlySpan<ulong> theirs)
    {
        for (var i = 0; i < ours.Length; i++)
        {
            if ((ours[i] | theirs[i]) != 0) _leaves.Used++;
            if (ours[i] != theirs[i]) _leaves.Differing++;
        }
    }

    // The first leaves are a sample of the partition. A peer that lacks most keys streams them in its own exchange.
    private bool TrySkipForStream(
        List<StorageKey> differing, IReadOnlyDictionary<StorageKey, ulong> ours, Dictionary<StorageKey, ulong> theirs,
        bool isCut)
    {
        // A large collection fills few leaves.
        var isMostlyDifferent = isCut || _leaves.Differing >= Math.Max(MinLeavesToStream, _leaves.Used / 2);
        _leaves = default;
        if (!MayStream || !isMostlyDifferent) return false;
        if (2 * differing.Count(key => !ours.ContainsKey(key)) > theirs.Count)
        {
            ToStream = ToStream.Add(_partition);
            _partitionsLeft = _mostInVain;
        }
        else if (2 * differing.Count(key => !theirs.ContainsKey(key)) <= ours.Count)
        {
            return false;
        }
        HasSkipped = true;
        _open.Clear();
        return true;
    }
}
