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
    private readonly SharedCatchUp _catchUp;

    private OpenGeneration(DynamoClient client, CompletionQueue site, IndexGeneration generation, long founding)
    {
        (_client, _founding, Definition) = (client, founding, new(generation) { Site = site });
        Reader = new(client, Definition);
        Freshness = new(client, Definition);
        _catchUp = new(client, Definition, CatchUpOnceAsync);
    }

    public FieldDefinition Definition { get; }

    public IndexReader Reader { get; }

    public IndexFreshness Freshness { get; }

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
        await _catchUp.JoinAsync(deadline, stop).ConfigureAwait(false);
    }

    // The caller indexes the changes since the saved checkpoint itself if the owners are late.
    private async Task CatchUpOnceAsync()
    {
        using var stop = new CancellationTokenSource();
        try
        {
            var state = (await _client.DirectoryAsync(Definition.Site, stop.Token).ConfigureAwait(false)).State;
            var (bucket, name, _) = Definition.Generation;
            var owners = new OwnersCatchUp(_client, new(bucket, name, Definition.Generation.Label), stop.Token).RunAsync(state.Present);
            if (await Task.WhenAny(owners, _client.PauseAsync(OwnersPatience, stop.Token)).ConfigureAwait(false) == owners) return;
            var first = await Task.WhenAny(owners, FollowAsync(stop.Token)).ConfigureAwait(false);
            if (first.Exception?.InnerException is not DynamoException { Code: FailureCodes.Forbidden })
                await first.ConfigureAwait(false);
            else if (await Task.WhenAny(owners, _client.PauseAsync(_client.Timeout, stop.Token)).ConfigureAwait(false) != owners)
                throw _catchUp.NotCaughtUp();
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
}
