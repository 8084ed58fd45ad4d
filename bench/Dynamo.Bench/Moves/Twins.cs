using Dynamo.Bench.Compare;
using Dynamo.Bench.Load;
using Dynamo.Bench.Processes;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Bench.Moves;

/// <summary>The same load in both clusters, one right after the other.</summary>
/// <param name="Progress">The share of its keys that the last node had afterwards, from 0 to 1.</param>
/// <param name="Keys">Those that came to it in this turn.</param>
internal sealed record Turn(Operation Operation, LoadResult Calm, LoadResult Moving, double Progress, long Keys);

/// <summary>
/// Two clusters with the same data: in one it moves, and the other is what the move leads to. A move cannot be switched off, and a shared machine changes its speed within a minute.
/// So the two take short turns, and the one that waits stands still.
/// </summary>
/// <param name="stored">Keys in addition to those of the load.</param>
/// <param name="warmUp">Seconds of load for each cluster, and again for the node that the move starts: its runtime compiles what is hot meanwhile.</param>
internal sealed class Twins(DynamoAdmin admin, Build build, string engine, int inFlight, int stored, int warmUp, CancellationToken cancellation)
{
    public const int ValueBytes = 100;

    // In flight during a warm-up: the runtime compiles what is called often.
    private const int Busy = 64;

    // The calm cluster has stood still for longer before these, and its nodes ask.
    private const int FirstTurns = 4;

    // A move in which no key has come for so many turns is stuck.
    private const int MostIdleTurns = 100;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private readonly LoadOrder[] _orders = LoadOrder.Turns(inFlight);

    /// <returns>The turns in which keys moved.</returns>
    /// <exception cref="BenchException">The move is stuck.</exception>
    public async Task<List<Turn>> MeasureAsync(Move move)
    {
        using var frames = new FrameFolder();
        await using var calm = await StartAsync(frames);
        await move.SkipAsync(calm, admin, cancellation);
        await FillAsync(calm);
        var all = await KeysAsync(calm);
        calm.Pause();
        await using var moving = await StartAsync(frames);
        await FillAsync(moving);
        await move.BeginAsync(moving, admin);
        await WarmUpAsync(moving);
        var keys = await KeysAsync(moving);
        moving.Pause();
        return await TakeTurnsAsync(calm, moving, keys, all);
    }

    private async Task<List<Turn>> TakeTurnsAsync(Peer calm, Peer moving, long keys, long all)
    {
        var turns = new List<Turn>();
        for (var (number, idle) = (0, 0); keys < all; number++)
        {
            var order = _orders[number % _orders.Length];
            var (without, with) = (await TurnAsync(calm, order), await TurnAsync(moving, order));
            var came = with.Keys - keys;
            keys = with.Keys;
            // A step that stood still seems to have been long, and a long rest may follow it. Such turns would flatter the move.
            if (came > 0 && keys < all && number >= FirstTurns) turns.Add(new Turn(order.Operation, without.Result, with.Result, (double)keys / all, came));
            idle = came > 0 ? 0 : idle + 1;
            if (idle > MostIdleTurns) throw new BenchException($"the move is stuck at {keys} of {all} keys");
        }
        return turns;
    }

    private Task<(LoadResult Result, long Keys)> TurnAsync(Peer nodes, LoadOrder order) => nodes.TurnAsync(async () => (await nodes.RunAsync(order, cancellation), await KeysAsync(nodes)));

    private Task<Peer> StartAsync(FrameFolder frames) => Peer.StartWithEngineAsync(engine, build, ValueBytes, frames, cancellation);

    private async Task FillAsync(Peer nodes)
    {
        await StoredData.PutAsync(nodes, stored, cancellation);
        await WarmUpAsync(nodes);
    }

    private Task WarmUpAsync(Peer nodes) => nodes.WarmUpAsync(LoadOrder.Turns(Busy), warmUp, cancellation);

    private async Task<long> KeysAsync(Peer nodes) => (await admin.StatusAsync(NodeAddress.Parse(nodes.Addresses[^1]), Limit)).Keys;
}
