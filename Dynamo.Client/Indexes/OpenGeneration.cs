using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Dynamo.Client.Proxy;
using Dynamo.Core.Errors;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;

namespace Dynamo.Client.Indexes;

/// <summary>The newest generation of a declared index that a client knows in one site, with the work that its lookups share.</summary>
internal sealed class OpenGeneration
{
    private static readonly ConditionalWeakTable<CompletionQueue, ConcurrentDictionary<(string, string), OpenGeneration>>
        Open = [];

    // An owner that has just died is replaced only after seconds.
    private static readonly TimeSpan OwnersPatience = TimeSpan.FromSeconds(1);

    private readonly DynamoClient _client;
    private readonly long _founding;
    private Task _running = Task.CompletedTask;
    private Task? _next;

    private OpenGeneration(DynamoClient client, CompletionQueue site, IndexGeneration generation, long founding)
    {
        (_client, _founding, Definition) = (client, founding, new(generation) { Site = site });
        Reader = new(client, Definition);
    }

    public FieldDefinition Definition { get; }

    public IndexReader Reader { get; }

    /// <returns>Null: the index was never declared, or is dropped.</returns>
    public static OpenGeneration? Of(DynamoClient client, CompletionQueue site, ClusterState state, string bucket, string name)
    {
        var (all, generation) = (Open.GetOrCreateValue(site), IndexGeneration.Of(state, bucket, name));
        if (!all.TryGetValue((bucket, name), out var open) || open._founding != state.Header.FoundingId
            || generation.Register.Follows(open.Definition.Generation.Register))
        {
            if (generation.Register == Register.Unset) return null;
            all[(bucket, name)] = open = new(client, site, generation, state.Header.FoundingId);
        }
        return open.Definition.Generation.Register.Value == "" ? null : open;
    }

    /// <summary>Returns once the index has every write that a majority of its primaries held before the call.</summary>
    /// <exception cref="DynamoException">
    /// The index is incomplete, the deadline has passed, or the feed has failed.
    /// </exception>
    public async Task CatchUpAsync(TimeSpan deadline, CancellationToken stop, object? party = null)
    {
        var store = await IndexStore.OpenAsync(_client, Definition, stop, party).ConfigureAwait(false);
        await Reader.RequireCompleteAsync(store).ConfigureAwait(false);
        var (run, left) = (JoinNextRun(), deadline - _client.Now);
        if (left > TimeSpan.Zero) await Task.WhenAny(run, _client.PauseAsync(left, stop)).ConfigureAwait(false);
        stop.ThrowIfCancellationRequested();
        if (!run.IsCompleted) throw NotCaughtUp();
        await run.ConfigureAwait(false);
    }

    // A run that began before the call may miss the caller's writes, so all callers meanwhile share the next one.
    private Task JoinNextRun()
    {
        var own = new TaskCompletionSource();
        if (Interlocked.CompareExchange(ref _next, own.Task, null) is { } joined) return joined;
        _ = RunAsync(own);
        return own.Task;
    }

    private async Task RunAsync(TaskCompletionSource done)
    {
        await Interlocked.Exchange(ref _running, done.Task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Volatile.Write(ref _next, null);
        var run = CatchUpOnceAsync();
        await run.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        done.SetFromTask(run);
    }

    // The caller indexes the changes since the saved checkpoint itself if the owners are late, or the cluster has none.
    private async Task CatchUpOnceAsync()
    {
        using var stop = new CancellationTokenSource();
        try
        {
            var state = (await _client.DirectoryAsync(Definition.Site, stop.Token).ConfigureAwait(false)).State;
            if (state.Level < FeatureLevel.V0100)
            {
                await FollowAsync(stop.Token).ConfigureAwait(false);
                return;
            }
            var (bucket, name, _) = Definition.Generation;
            var owners = new OwnersCatchUp(_client, new(bucket, name, Definition.Generation.Label), stop.Token).RunAsync(state.Present);
            if (await Task.WhenAny(owners, _client.PauseAsync(OwnersPatience, stop.Token)).ConfigureAwait(false) == owners) return;
            var first = await Task.WhenAny(owners, FollowAsync(stop.Token)).ConfigureAwait(false);
            if (first.Exception?.InnerException is not DynamoException { Code: FailureCodes.Forbidden })
                await first.ConfigureAwait(false);
            else if (await Task.WhenAny(owners, _client.PauseAsync(_client.Timeout, stop.Token)).ConfigureAwait(false) != owners)
                throw NotCaughtUp();
        }
        finally
        {
            stop.CancelInline();
        }
    }

    private Task FollowAsync(CancellationToken stop)
    {
        var host = new ApplicationHost(_client, Definition);
        return new IndexFollower(_client, Definition, host, new(Definition, host)).FollowAsync(applied: null, stop);
    }

    private DynamoUnavailableException NotCaughtUp() =>
        DynamoUnavailableException.IndexNotReady($"the index {Definition} has not caught up within the timeout");
}
