using Dynamo.Core.Links;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>
/// Asks the other data centres of a bucket on behalf of the reaper, or of a client that waits for its write.
/// </summary>
internal sealed class RemoteQueries(LinkNode node, IReadOnlyDictionary<string, Link> links)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private int _waits;

    /// <returns>For each tombstone, whether all those data centres have agreed, or have reaped it.</returns>
    public async Task<IWireMessage> TombstonesAsync(LinkSets request)
    {
        var (results, hash) = (request.Items.Select(_ => true).ToArray(), node.Links.Hash);
        await Task.WhenAll(links.Values.Select(link => link.Channel).Select(async channel =>
        {
            var places = Enumerable.Range(0, results.Length).Where(i => channel.Carries(request.Items[i].Key)).ToArray();
            // Messages that waited in a cut get a whole grace period to arrive.
            var answers = places.Length > 0 && node.Now - channel.Life.ConnectedSince >= node.Settings.Tombstones.Grace
                ? await LinkNode.OrDefaultAsync(
                    channel.SendAsync(request with { Items = [.. places.Select(i => request.Items[i])] }))
                : default;
            foreach (var (at, i) in places.Index()) results[i] &= !answers.IsDefault && answers[at];
        }));
        return new LinkResults([.. results.Select(result => result && hash == node.Links.Hash)]);
    }

    public async Task<IWireMessage> WaitAsync(RemoteWait wait)
    {
        if (_waits >= node.Settings.Limits.InFlight)
            throw new LinkException(
                $"{_waits} writes wait for other data centres at node {node.View.Self} (dynamo.limits.in-flight)");
        var request = new LinkSets(SetsPurpose.Await, [new KeySet(wait.Key, new VersionSet(ContextOf(wait), []))]);
        var (peers, reached) = (node.Links.PeersOf(node.Name, wait.Key.Bucket).ToArray(), new List<string>());
        if (peers.Length == 0) return new RemoteWaited([], []);
        var over = new TaskCompletionSource();
        _waits++;
        foreach (var peer in peers) node.Run(PollAsync(peer));
        node.Run(ExpireAsync());
        await over.Task;
        _waits--;
        return new RemoteWaited([.. reached], [.. peers.Except(reached)]);

        async Task PollAsync(string peer)
        {
            for (; !over.Task.IsCompleted; await node.PauseAsync(node.Settings.Links.Interval))
            {
                if (links.GetValueOrDefault(peer) is not { Channel.IsReady: true } link) continue;
                link.Shipper.Pump();
                if (await LinkNode.OrDefaultAsync(link.Channel.AskAsync<LinkResults>(request)) is not { Items: [true] })
                    continue;
                reached.Add(peer);
                if (!wait.NeedsAll || reached.Count == peers.Length) over.TrySetResult();
                return;
            }
        }

        async Task ExpireAsync()
        {
            await node.PauseAsync(TimeSpan.FromMilliseconds(Math.Min(wait.TimeoutMs, MaxWait.TotalMilliseconds)));
            over.TrySetResult();
        }
    }

    private CausalContext ContextOf(RemoteWait wait)
    {
        var tokens = new ContextToken(node.Settings.Cluster.Secret.AsSpan());
        try
        {
            return tokens.Open(wait.Context, wait.Key);
        }
        catch (BadContextException e)
        {
            throw new LinkException(e.Message);
        }
    }
}
