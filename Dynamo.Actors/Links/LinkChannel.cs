using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Storage;
using Dynamo.Core.Background;
using Dynamo.Core.Links;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>This node's connection to one other data centre, through any of its nodes, and its flow control.</summary>
internal sealed class LinkChannel(LinkNode node, string peer)
{
    private static readonly TimeSpan InboundMemory = TimeSpan.FromMinutes(1);

    private readonly SendWindow _window = new(node.Settings.Links.WindowBytes);
    private readonly MoveThrottle _throttle = new();
    private readonly Queue<(int Bytes, TaskCompletionSource Admitted)> _waiting = [];
    private int _contact = Math.Max(0, Array.IndexOf(node.Members, node.View.Self));
    private (TimeSpan Allowance, TimeSpan At) _inbound;

    public string Peer => peer;

    /// <inheritdoc cref="LinkProgress.Generation"/>
    public ulong Generation { get; } = node.Links.GenerationOf(node.Name, peer);

    /// <summary>The link's loops end.</summary>
    public bool IsClosed { get; set; }

    public LinkLife Life { get; private set; } = new(node.Name, peer);

    public (LinkPhase Phase, string Reason)? Stoppage => Life.Stoppage(node.Links, node.Agreed, node.MayBeCopy);

    public bool IsReady => !IsClosed && node.IsServing && Stoppage is null;

    /// <inheritdoc cref="LinkProgress.WireBytes"/>
    public long WireBytes { get; private set; }

    /// <summary>The uncompressed size of a batch.</summary>
    public long BatchBytes => Math.Min(node.Settings.Limits.BatchBytes, _window.Limit);

    // A slow link that carries a large record is up, although other messages wait behind the record.
    private TimeSpan Allowance => _window.Allowance + (node.Now - _inbound.At < InboundMemory ? _inbound.Allowance : default);

    public bool Carries(StorageKey key) => node.Links.Scopes.IsEmpty || node.Links.Shares(node.Name, peer, key.Bucket);

    public void Note(LinkEvent e) => Life = Life.Next(e, node.Now);

    /// <summary>The peer has sent a request. More of its size may delay the responses to heartbeats.</summary>
    public void NoteInbound(int bytes)
    {
        if (SendWindow.AllowanceFor(bytes) is { Ticks: > 0 } allowance) _inbound = (allowance, node.Now);
    }

    public Task<T> BeatAsync<T>(IWireMessage message) =>
        SendAsync<T>(node.RequestTo(peer, message), node.Settings.Request.Timeout + Allowance);

    public Task<T> AskAsync<T>(IWireMessage message) =>
        SendAsync<T>(node.RequestTo(peer, message), node.Settings.Links.Timeout + Allowance);

    /// <summary>Sends within the rate limit and the window.</summary>
    public async Task<ImmutableArray<bool>> SendAsync(LinkSets sets)
    {
        var (request, contact) = (node.RequestTo(peer, sets), _contact);
        var (bytes, admitted) = (request.Body.Length, new TaskCompletionSource());
        await node.PauseAsync(_throttle.Charge(1, bytes, node.Settings.Links.Rate, node.Now));
        _waiting.Enqueue((bytes, admitted));
        Admit();
        await node.InTurn(admitted.Task);
        var sentAt = node.Now;
        try
        {
            if (!IsReady) throw new LinkException($"the link to {peer} is down");
            var timeout = node.Settings.Links.Timeout + SendWindow.AllowanceFor(bytes);
            var results = (await SendAsync<LinkResults>(request, timeout)).Items;
            // The contact may be cut off from its own cluster.
            if (sets.Purpose == SetsPurpose.Store && results.Contains(false)) Avoid(contact);
            return results.Length == sets.Items.Length ? results : throw new LinkException($"{peer} sent too few results");
        }
        finally
        {
            _window.Release(bytes, node.Now - sentAt);
            Admit();
        }
    }

    /// <summary>Has the peer store records. Call in the turn that has read them.</summary>
    /// <returns>The keys that reached no write quorum.</returns>
    public async Task<HashSet<StorageKey>> PushAsync(IReadOnlyList<KeySet> records)
    {
        var (slices, refused) = (new BatchQueue<KeySet>(node.Settings.Limits.BatchBytes), new HashSet<StorageKey>());
        foreach (var (key, set) in records)
            foreach (var slice in SetSlices.Of(set, RecordSizes.SliceBytes))
                slices.Add(new(key, slice), RecordSizes.Of(key, slice));
        await node.PinnedAsync([.. records.Select(record => record.Key)], async () =>
        {
            while (slices.Count > 0)
            {
                var batch = slices.Take();
                var results = await SendAsync(new LinkSets(SetsPurpose.Store, batch));
                refused.UnionWith(batch.Where((_, i) => !results[i]).Select(slice => slice.Key));
            }
            return refused.Count == 0;
        });
        return refused;
    }

    private async Task<T> SendAsync<T>(LinkRequest request, TimeSpan timeout)
    {
        var (contacts, contact) = (node.Links.Datacenters[peer].Contacts.Items, _contact);
        if (IsClosed || contacts.IsEmpty) throw new LinkException($"the link to {peer} has changed");
        LinkResponse response;
        WireBytes += request.Body.Length;
        try
        {
            var gateway = NodePaths.LinksAt(node.System, contacts[contact % contacts.Length]);
            response = await node.AskAsync<LinkResponse>(gateway, request, timeout);
        }
        catch (Exception e) when (LinkNode.IsTransient(e))
        {
            Avoid(contact);
            throw new LinkException(e is AskTimeoutException ? $"{peer} does not respond" : e.Message);
        }
        WireBytes += response.Body.Length;
        var message = PackedMessage.Unpack(response.Body);
        if (message is (not T) or AdminRefused) Avoid(contact);
        return LinkNode.Expect<T>(message);
    }

    private void Avoid(int contact)
    {
        if (_contact == contact) _contact = (contact + 1) & int.MaxValue;
    }

    private void Admit()
    {
        while (_waiting.TryPeek(out var next) && _window.TryTake(next.Bytes)) _waiting.Dequeue().Admitted.SetResult();
    }
}
