using Dynamo.Client.Proxy;
using Dynamo.Client.Timing;
using Dynamo.Core.Errors;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;

namespace Dynamo.Client.Indexes;

/// <summary>The newest generation of a declared index that a client knows in one site, with the work that its lookups share.</summary>
internal sealed class OpenGeneration : OpenIndex
{
    // An owner that has just died is replaced only after seconds.
    private static readonly TimeSpan OwnersPatience = TimeSpan.FromSeconds(1);

    private readonly DynamoClient _client;
    private readonly long _founding;

    private OpenGeneration(DynamoClient client, FieldDefinition definition, long founding)
        : base(client, definition)
    {
        _client = client;
        _founding = founding;
        Definition = definition;
    }

    public FieldDefinition Definition { get; }

    /// <returns>Null: the index was never declared, or is dropped.</returns>
    public static OpenGeneration? Of(DynamoClient client, SiteConnection site, ClusterState state, string bucket, string name)
    {
        var generation = IndexGeneration.Of(state, bucket, name);
        if (!client.OpenGenerations.TryGetValue((site, bucket, name), out var open) || open._founding != state.Header.FoundingId
            || generation.Register.Follows(open.Definition.Generation.Register))
        {
            if (generation.Register == Register.Unset) return null;
            open = new(client, new(generation) { Site = site }, state.Header.FoundingId);
            client.OpenGenerations[(site, bucket, name)] = open;
        }
        return open.Definition.Generation.Register.Value == "" ? null : open;
    }

    /// <summary>Also finds an index that was declared since the client's last directory.</summary>
    /// <param name="client">The client, whose site in use has the index.</param>
    /// <param name="bucket">The bucket's name.</param>
    /// <param name="name">The index's name.</param>
    /// <param name="isFresh">Asks a node for the latest generation, although the client knows one.</param>
    /// <param name="party">See <see cref="LibrarySettings.Party"/>.</param>
    /// <param name="stop">Cancels the wait.</param>
    /// <exception cref="DynamoBadRequestException">There is no such index.</exception>
    public static async Task<OpenGeneration> OpenAsync(
        DynamoClient client, string bucket, string name, bool isFresh, object? party, CancellationToken stop)
    {
        var site = await client.CurrentSiteAsync(stop).ConfigureAwait(false);
        var state = (await client.DirectoryAsync(site, stop).ConfigureAwait(false)).State;
        if (Of(client, site, state, bucket, name) is { } known && !isFresh) return known;
        state = await client.LatestStateAsync(site, first: null, stop).ConfigureAwait(false);
        if (Of(client, site, state, bucket, name) is { } latest) return latest;
        // The directory hides the buckets that the credential may not read.
        var probe = await client.TryGetAsync(new(name, bucket), new RequestSettings(R: 1).For(party), stop).ConfigureAwait(false);
        throw probe.Error is { Code: FailureCodes.Forbidden } refusal ? refusal : MissingIndex.Refusal(state, bucket, name);
    }

    public override async Task CatchUpAsync(TimeSpan deadline, object? party, CancellationToken stop)
    {
        var store = await IndexStore.OpenAsync(_client, Definition, stop, party).ConfigureAwait(false);
        await Reader.RequireCompleteAsync(store).ConfigureAwait(false);
        await CatchUps.JoinAsync(deadline, stop).ConfigureAwait(false);
    }

    // The caller indexes the changes since the saved checkpoint itself if the owners are late.
    protected override async Task CatchUpOnceAsync()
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
                throw CatchUps.NotCaughtUp();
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
