using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;

namespace Dynamo.Tests.Checker;

/// <summary>A fault or a ring change. It lasts until its end is set.</summary>
public sealed class Period(string name, double start)
{
    public string Name => name;

    public double Start => start;

    public double End { get; set; } = double.PositiveInfinity;

    public bool Overlaps(double from, double to) => start <= to && from <= End;
}

/// <summary>The store of a node that was removed without handoff.</summary>
/// <param name="Keys">All that it has ever held. It may take further writes until the removal ends.</param>
internal sealed record RemovedStore(Period Removal, Site? Site, ICollection<StorageKey> Keys);

/// <summary>A store that has lost writes.</summary>
/// <param name="UntilHintsAreDelivered">From the loss until no node has a hint.</param>
/// <param name="Keys">All that it has ever held.</param>
internal sealed record LostStore(Period UntilHintsAreDelivered, Site? Site, ICollection<StorageKey> Keys);

/// <summary>The operations and faults of one run, and the facts about its cluster that the promises depend on.</summary>
/// <param name="buckets">The options at the start.</param>
/// <param name="now">Seconds since the start.</param>
public sealed class History(IReadOnlyDictionary<string, BucketOptions> buckets, Func<double> now)
{
    public const string RingChange = "RingChange";

    /// <summary>A ring change that removes a node without handoff, so its copies are lost.</summary>
    public const string Removal = "Removal";
    private readonly List<Operation> _operations = [];
    private readonly List<Period> _periods = [];
    private readonly Dictionary<Key, int> _writes = [];
    private readonly Lock _gate = new();

    public IReadOnlyDictionary<string, BucketOptions> Buckets => buckets;

    /// <summary>The most nodes that the ring can have. A bucket with as many replicas has no fallbacks.</summary>
    public int Nodes { get; init; } = int.MaxValue;

    /// <summary>The nodes of the first ring.</summary>
    public int Founders { get; init; } = int.MaxValue;

    /// <summary>The largest difference between two nodes' cluster time, in seconds.</summary>
    public double ClockError { get; set; }

    /// <summary>From this time on, all nodes agree on the ring and on which nodes are up.</summary>
    public double AgreedFrom { get; set; } = double.PositiveInfinity;

    public Action<Operation>? Ended { get; init; }

    public Tally Tally { get; init; } = new();

    public double Now => now();

    /// <summary>In order of their start. Read them once the workers have stopped.</summary>
    public IReadOnlyList<Operation> Operations => _operations;

    public IReadOnlyList<Period> Periods => _periods;

    /// <summary>The times at which a replica may have lost writes. It takes part in write quorums while it refills.</summary>
    public List<double> Losses { get; } = [];

    internal List<RemovedStore> RemovedStores { get; } = [];

    internal List<LostStore> LostStores { get; } = [];

    public IEnumerable<Key> Keys => _operations.Select(o => o.Key).Where(key => key.Name != "").Distinct();

    /// <summary>The items that have been written so far.</summary>
    public Key[] Items
    {
        get
        {
            lock (_gate) return [.. _writes.Keys.Where(key => key.Sort is not null)];
        }
    }

    public int WritesOf(Key key)
    {
        lock (_gate) return _writes.GetValueOrDefault(key);
    }

    public Operation Begin(Operation operation)
    {
        lock (_gate)
        {
            if (operation.IsWrite && operation.Verb != Verb.Drop)
                operation.Number = _writes[operation.Key] = _writes.GetValueOrDefault(operation.Key) + 1;
            operation.Start = Now;
            _operations.Add(operation);
        }
        return operation;
    }

    public void End(Operation operation)
    {
        operation.End = Now;
        Ended?.Invoke(operation);
    }

    public Period Begin(string fault)
    {
        var period = new Period(fault, Now);
        lock (_gate) _periods.Add(period);
        return period;
    }

    /// <param name="stores">The <see cref="RemovedStore.Keys"/> of each node that is removed.</param>
    internal Period BeginRemoval(Site? site, IEnumerable<ICollection<StorageKey>> stores)
    {
        var period = Begin(Removal);
        RemovedStores.AddRange(stores.Select(keys => new RemovedStore(period, site, keys)));
        return period;
    }
}
