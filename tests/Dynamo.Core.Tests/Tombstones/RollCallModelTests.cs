using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Tests.Tombstones;

/// <summary>
/// Every interleaving of roll calls on three nodes with the delete of one key, one lost disk, and one copy of the
/// first node's store that is taken at any time and put back at any later time.
/// </summary>
public sealed class RollCallModelTests
{
    private const string Revived = "a reaped value came back";
    private const string Misjudged = "a store that was never rolled back counts as old";

    [Theory]
    [InlineData(RollStamp.MaxLag, AnswerLog.CallsToReap, null)]
    [InlineData(RollStamp.MaxLag - 1, AnswerLog.CallsToReap, Misjudged)]
    [InlineData(RollStamp.MaxLag, AnswerLog.CallsToReap - 1, Revived)]
    public void The_margins_suffice_and_smaller_ones_do_not(int maxLag, int callsToReap, string? fault)
    {
        // The other nodes' tombstones could only delay the reaping, so those nodes start without the value.
        var start = new World(new(Call: 0, HasValue: true), new(Call: 0, HasValue: false), new(Call: 0, HasValue: false));
        var (seen, open) = (new HashSet<World> { start }, new Stack<World>([start]));
        while (open.TryPeek(out var world) && world.Fault is null)
        {
            foreach (var next in Steps(open.Pop(), maxLag, callsToReap).Where(seen.Add)) open.Push(next);
        }

        Assert.Equal(fault, open.FirstOrDefault()?.Fault);
        if (fault is null) Assert.Contains(seen, world => world is { IsReaped: true, A: { IsCopy: true, HasValue: true } });
    }

    private static IEnumerable<World> Steps(World world, int maxLag, int callsToReap)
    {
        var completed = Math.Min(world.A.Answer, Math.Min(world.B.Answer, world.C.Answer));
        if (world.DeletedBefore + callsToReap <= completed && !world.B.HasValue && !world.C.HasValue)
            yield return world with { IsReaped = true };
        if (world is { Copy: null, WasRestored: false, A: { HasValue: true, Call: <= 2 } })
        {
            yield return world with { Copy = world.A.Call };
            // Alone, the copy can begin one call: it has no answers to any later one.
            if (world.A.Call <= Math.Min(world.B.Answer, world.C.Answer))
                yield return world with { Copy = world.A.Call + 1 };
        }
        if (world.Copy is { } copy)
        {
            var restored = new Store(copy, HasValue: true, Math.Max(world.A.Answer, copy - 1), IsCopy: true);
            yield return world with { A = restored, Copy = null, WasRestored = true, DeletedBefore = null };
        }
        if (!world.IsReaped) yield return world with { A = world.A with { HasValue = false } };
        for (var i = 0; i < 3; i++)
        {
            var store = world[i];
            if (!world.WasWiped)
            {
                var wiped = world.With(i, new Store(Call: null, HasValue: false, store.Answer));
                yield return wiped with { WasWiped = true, DeletedBefore = i == 0 ? null : world.DeletedBefore };
            }
            foreach (var peer in (Store[])[world[(i + 1) % 3], world[(i + 2) % 3]])
                if (peer.Call is not null) yield return Meet(world, i, peer, maxLag);
            if (store.Call is not { } known) continue;
            if (known == completed && known < callsToReap + 2) yield return world.With(i, store with { Call = known + 1 });
            var answered = world.With(i, store with { Answer = Math.Max(store.Answer, known) });
            yield return i == 0 && !store.HasValue && known is 1 or 2
                ? answered with { DeletedBefore = world.DeletedBefore ?? known } : answered;
        }
    }

    private static World Meet(World world, int i, Store peer, int maxLag)
    {
        var store = world[i];
        // An empty store that first meets the copy becomes a copy itself.
        var refilled = new Store(peer.Call, peer is { IsCopy: true, HasValue: true }, store.Answer, peer.IsCopy, peer.Depth + 1);
        if (store.Call is null) return world.With(i, refilled);
        if (store.Call - peer.Call > maxLag) return world;
        // A refill that began at another new store may have to start again.
        if (peer.Call - store.Call > maxLag)
            return store.IsCopy || store.Depth > 1 ? world.With(i, refilled) : world with { Fault = Misjudged };
        if (world.IsReaped && peer is { IsCopy: true, HasValue: true } && !store.IsCopy) return world with { Fault = Revived };
        return world.With(i, store with { Call = Math.Max(store.Call.Value, peer.Call!.Value) });
    }

    /// <param name="Call">Null: the store is new, and has met no peer.</param>
    /// <param name="Answer">The last answer in the node's name, by any of its stores.</param>
    /// <param name="Depth">0 for a founding store, otherwise one more than that of the store's first peer.</param>
    private readonly record struct Store(int? Call, bool HasValue, int Answer = 0, bool IsCopy = false, int Depth = 0);

    /// <param name="DeletedBefore">The first call that A's store answered while it held the tombstone.</param>
    /// <param name="Copy">The call that the copy of A's store knows.</param>
    private sealed record World(
        Store A, Store B, Store C, int? DeletedBefore = null, int? Copy = null, bool WasRestored = false,
        bool WasWiped = false, bool IsReaped = false, string? Fault = null)
    {
        public Store this[int i] => i == 0 ? A : i == 1 ? B : C;

        public World With(int i, Store store) =>
            i == 0 ? this with { A = store } : i == 1 ? this with { B = store } : this with { C = store };
    }
}
