using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Tests.Support;

/// <summary>
/// An engine completes its callers on its writer's thread, where actors only enqueue messages. A test does more, and must not hold
/// that thread up.
/// </summary>
internal static class EngineCalls
{
    /// <summary>Closes the gap of a new store, as the node of a new cluster does.</summary>
    public static T Complete<T>(this T engine)
        where T : IStorageEngine
    {
        engine.CloseGapAsync(KeyRange.All.First, KeyRange.All.Last, engine.Gaps.Generation).GetAwaiter().GetResult();
        return engine;
    }

    public static async Task<ImmutableArray<Applied>> StoreAsync(
        this IStorageEngine engine, ImmutableArray<Mutation> mutations, Action<ImmutableArray<Applied>>? named = null)
    {
        var applied = await engine.WriteAsync(mutations, named);
        await Task.Yield();
        return applied;
    }

    public static async Task NameAsync(this IStorageEngine engine, string name, byte[] value)
    {
        await engine.SetMetaAsync(name, value);
        await Task.Yield();
    }

    /// <param name="act">Runs while the writer is held; the tasks that it returns complete once the writer continues.</param>
    public static async Task WhileHeldAsync(this IStorageEngine engine, Func<Task<Task[]>> act)
    {
        using var gate = new ManualResetEventSlim();
        var held = new TaskCompletionSource();
        var scan = engine.ScanInOrder(new Token(0), new Token(0), null, 1, _ =>
        {
            held.SetResult();
            gate.Wait(Given.Long);
        });
        await held.Task.WaitAsync(Given.Long);
        Task[] waiting;
        try
        {
            waiting = await act();
        }
        finally
        {
            gate.Set();
        }
        await Task.WhenAll([scan, .. waiting]).WaitAsync(Given.Long);
    }
}
