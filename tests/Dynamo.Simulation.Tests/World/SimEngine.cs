using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Store;

namespace Dynamo.Simulation.Tests.World;

/// <summary>The shipped store on a simulated disk, committing in virtual time.</summary>
internal sealed class SimEngine(SimProcess process, SimDisk disk, bool syncsCommits)
    : ReplicaStore(
        disk, Options(process, disk, syncsCommits), writer => new Driver(writer, process, disk, syncsCommits),
        new SimReads(process, disk)),
        IStorageEngine
{
    private readonly SimProcess _process = process;
    private readonly SimDisk _disk = disk;
    private readonly Dictionary<StorageKey, IReadOnlyList<StorageKey>> _unpatched = [];

    /// <summary>Tombstones of the node's own records that were reaped.</summary>
    public int Reaps { get; private set; }

    /// <summary>The cluster state that an earlier release has left in the store, until the node saves its own.</summary>
    public byte[]? LeftState { get; init; }

    public new byte[]? GetMeta(string name) => base.GetMeta(name) ?? (name == "cluster" ? LeftState : null);

    public bool IsVolatile => _disk.IsVolatile;

    public new StoreGaps Gaps => _disk.Mutation.HasFlag(StorageMutation.IgnoresGaps) ? StoreGaps.None : base.Gaps;

    public new Task AnnouncedSteps =>
        _disk.Mutation.HasFlag(StorageMutation.ComparisonsSkipTheQueue) ? Task.CompletedTask : base.AnnouncedSteps;

    public new TimeSpan AnnouncedUntil(Func<Token, bool> tokens) =>
        _disk.Mutation.HasFlag(StorageMutation.ComparisonsOutwaitDeadlines) ? TimeSpan.FromDays(1) : base.AnnouncedUntil(tokens);

    public new IReadOnlyList<StorageKey>? FindItems(StorageKey item, SortRange range, int max)
    {
        if (!_disk.Mutation.HasFlag(StorageMutation.RunsPatchedLate)) return base.FindItems(item, range, max);
        var names = _unpatched.GetValueOrDefault(item);
        _unpatched[item] = ListItems(item, range, max);
        return names;
    }

    public override Task<ImmutableArray<Applied>> WriteAsync(
        ImmutableArray<Mutation> mutations, Action<ImmutableArray<Applied>>? named = null)
    {
        mutations = [.. mutations.Select(mutation => new Watched(mutation, this))];
        if (named is not null) named += _ => _process.World.Announced?.Invoke(_process);
        var committed = base.WriteAsync(mutations, named);
        if (!_disk.Mutation.HasFlag(StorageMutation.AckBeforeCommit)) return committed;
        var minting = new MintingStore(Store, () => LastCommit);
        return Task.FromResult(ImmutableArray.CreateRange(mutations, m => m.Apply(Read(m.Key), minting)));
    }

    private static StoreOptions Options(SimProcess process, SimDisk disk, bool syncsCommits)
    {
        var isCopy = disk.Mount(() => process.World.Now)
            || (disk.Mutation.HasFlag(StorageMutation.OldStoresTrustedInOutages) && disk.WasRolledBack
                && process.World.Cluster!.Members.Any(node => !node.Process.IsAlive));
        return new StoreOptions(disk.IsVolatile ? "memory" : "simulated", new StoreOwner("", process.Name), disk.NewId)
        {
            IsDurable = true,
            SyncsCommits = syncsCommits,
            IsCopy = isCopy,
            Witness = disk,
            // A few records, so that runs have hits, misses and evictions. The smaller cache evicts even hot keys.
            CacheBytes = disk.HasColdReads && process.World.Stream($"cache {process.Name}").Next(2) == 0 ? 1024 : 4096,
            NameCacheBytes = 4096,
            Log = line => process.World.Note($"{process.Name}: {line}"),
        };
    }

    /// <summary>Counts reaps, and breaks the rules that the run asks to break.</summary>
    private sealed record Watched(Mutation Inner, SimEngine Engine) : Mutation(Inner.Key)
    {
        public override CausalContext Seen => Inner.Seen;

        internal override bool IsVote => Inner.IsVote;

        internal override bool IsReplication => Inner.IsReplication;

        internal override TimeSpan? SpreadsUntil => Inner.SpreadsUntil;

        public override Applied Apply(Record current, MintingStore store)
        {
            var (mutation, broken) = (Inner, Engine._disk.Mutation);
            if (broken.HasFlag(StorageMutation.ReplacesUnseen) && mutation is Mint { Write: var write } mint)
                mutation = mint with { Write = write with { Context = write.Context.Join(current.Versions.Clock) } };
            if (broken.HasFlag(StorageMutation.ChecksOwnRecordOnly) && mutation is Mint { Terms.Operation: null } put)
                mutation = put with { Terms = put.Terms with { Observed = VersionSet.Empty } };
            var applied = mutation.Apply(current, store);
            if (applied.IsChange && Key.HintFor is null && Engine._disk.EverHeld is var held)
                held[Key.Key] = held.GetValueOrDefault(Key.Key, CausalContext.Empty).Join(applied.Versions.Clock);
            if (applied.IsChange && mutation is DropIf && Key.HintFor is null && current.Versions.IsDeleted) Engine.Reaps++;
            return broken.HasFlag(StorageMutation.MergeOverwrites) && mutation is MergeIn merge
                ? new Applied(Key, current, current with { Versions = new(applied.Versions.Clock, merge.Set.Siblings) })
                : applied;
        }
    }

    private sealed class Driver : ICommitDriver
    {
        private static readonly TimeSpan HangInterval = TimeSpan.FromMilliseconds(50);
        private readonly GroupCommit _writer;
        private readonly SimProcess _process;
        private readonly SimDisk _disk;
        private readonly bool _syncs;
        private bool _isBusy;
        private bool _isClosed;

        public Driver(GroupCommit writer, SimProcess process, SimDisk disk, bool syncs)
        {
            (_writer, _process, _disk, _syncs) = (writer, process, disk, syncs);
            Step();
        }

        public void Submit(CommitJob job)
        {
            _writer.Queue.Add(job);
            Wake();
        }

        public void Wake()
        {
            if (!_isBusy && !_isClosed) Step();
        }

        public void Dispose()
        {
            _isClosed = true;
            _writer.Commit();
            _writer.Close();
        }

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_prepared")]
        private static extern ref Committed? PreparedOf(GroupCommit writer);

        private void Step()
        {
            _isBusy = true;
            var random = _process.DiskTimes;
            if (_writer.Prepare())
            {
                var sync = TimeSpan.FromMicroseconds(_syncs ? random.Next(100, 2000) : 20);
                var delay = (_disk.Slowness * random.NextDouble()) + _disk.Stall;
                // A group that changes nothing does not go to the disk.
                After(PreparedOf(_writer) is null ? sync : sync + delay, _writer.Commit);
            }
            else if (_writer.Failure is not null) After(TimeSpan.FromMilliseconds(100), _writer.CheckHealth);
            else _isBusy = false;
        }

        private void After(TimeSpan time, Action step) => _process.World.At(time, _process, () =>
        {
            if (_isClosed) return;
            if (_disk.IsHung && PreparedOf(_writer) is not null)
            {
                After(HangInterval, step);
                return;
            }
            step();
            _process.World.Note($"commit {_process.Name} {_writer.State.Commits}");
            Step();
        });
    }
}
