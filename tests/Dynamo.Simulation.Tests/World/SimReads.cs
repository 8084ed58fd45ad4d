using Dynamo.Storage.Cache;
using Dynamo.Storage.Store;

namespace Dynamo.Simulation.Tests.World;

/// <summary>
/// Runs a store's preloads in virtual time. Each read sees the disk at once and reaches the cache later, so commits,
/// recoveries and other reads overtake it.
/// </summary>
internal sealed class SimReads(SimProcess process, SimDisk disk) : IReadDriver
{
    private static readonly TimeSpan Usual = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Outlier = TimeSpan.FromMilliseconds(20);

    private bool _isClosed;

    public void Start(int count, GroupRead read, Action done)
    {
        var (random, left) = (process.DiskTimes, count);
        for (var index = 0; index < count; index++)
        {
            var fill = read(index);
            // One read in eight outlasts several commits, also those of a slow disk.
            var max = random.Next(8) == 0 ? Outlier + (2 * disk.Slowness) : Usual;
            process.World.At(max * random.NextDouble(), process, () =>
            {
                if (_isClosed) return;
                if (fill is { } stale && disk.Mutation.HasFlag(StorageMutation.CachesOvertakenReads))
                    fill = stale with { Version = stale.Cache.VersionOf(stale.Key) };
                fill?.Apply(CacheCause.Preload);
                if (--left == 0) done();
            });
        }
    }

    // An actor's turn cannot wait for virtual time.
    public void Run(int count, GroupRead read)
    {
        for (var index = 0; index < count; index++) read(index)?.Apply(CacheCause.Preload);
    }

    public void Dispose() => _isClosed = true;
}
