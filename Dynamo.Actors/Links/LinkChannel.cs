using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Storage;
using Dynamo.Core.Background;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>This node's connection to one other data centre, through any of its nodes: heartbeats and flow control.</summary>
internal sealed class LinkChannel(LinkNode node, string peer)
{
    private const int MinBytesPerSecond = 100 << 10;

    private readonly SendWindow _window = new(node.Settings.Links.WindowBytes);
    private readonly MoveThrottle _throttle = new();
    private readonly Queue<(int Bytes, TaskCompletionSource Admitted)> _waiting = [];
    private int _contact = Math.Max(0, Array.IndexOf(node.Members, node.View.Self));
    private ulong _peerHash;
    private string _failure = "connecting";

    public string Peer => peer;

    /// <inheritdoc cref="LinkProgress.Generation"/>
    public ulong Generation { get; } = node.Links.GenerationOf(node.Name, peer);

    /// <summary>The link's loops end.</summary>
    public bool IsClosed { get; set; }

    /// <inheritdoc cref="LinkProgress.Failure"/>
    public string Failure => _failure == "" && _peerHash != node.Links.Hash ? $"{peer} has other links or options" : _failure;

    public bool IsReady => !IsClosed && node.IsServing && Failure == "";

    /// <summary>Null: the last heartbeat has failed.</summary>
    public TimeSpan? ConnectedSince { get; private set; }

    /// <inheritdoc cref="LinkProgress.Received"/>
    public RecoveryPoint? Received { get; private set; }

    /// <summary>The peer's clocks are at least this far ahead; negative: behind.</summary>
    public long SkewMs { get; private set; }

    /// <summary>The peer's time less this node's monotonic clock.</summary>
    public long? ClockOffsetMs { get; private set; }

    /// <inheritdoc cref="LinkProgress.WireBytes"/>
    public long WireBytes { get; private set; }

    /// <summary>The uncompressed size of a batch.</summary>
    public long BatchBytes => Math.Min(node.Settings.Limits.BatchBytes, _window.Limit);

    public bool Carries(StorageKey key) => node.Links.Scopes.IsEmpty || node.Links.Shares(node.Name, peer, key.Bucket);

    public async Task BeatAsync()
    {
        for (; !IsClosed; await node.PauseAsync(node.Settings.Links.Interval))
        {
            try
            {
                await GreetAsync();
                if (ConnectedSince is null) node.Log.Info("the link to {0} is up", peer);
                (_failure, ConnectedSince) = ("", ConnectedSince ?? node.Now);
            }
            catch (Exception e) when (LinkNode.IsTransient(e))
            {
                (_failure, ConnectedSince) = (e.Message, null);
            }
            node.Failures.Note($"the link to {peer}", _failure == "" ? null : _failure);
        }
    }

    public Task<T> AskAsync<T>(IWireMessage message) =>
        SendAsync<T>(node.RequestTo(peer, message), node.Settings.Links.Timeout);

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
            var timeout = node.Settings.Links.Timeout + TimeSpan.FromSeconds(bytes / MinBytesPerSecond);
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
    /// <returns>The number of records, or slices of large ones, that reached no write quorum.</returns>
    public async Task<int> PushAsync(IReadOnlyList<KeySet> records)
    {
        var slices = new BatchQueue<KeySet>(node.Settings.Limits.BatchBytes);
        foreach (var (key, set) in records)
            foreach (var slice in SetSlices.Of(set, RecordSizes.SliceBytes))
                slices.Add(new(key, slice), RecordSizes.Of(key, slice));
        // A value in flight is a copy that its tombstone must outlive. An unconfirmed one may arrive within the grace.
        var (keys, hold) = (records.Select(record => record.Key).ToArray(), node.Settings.Tombstones.Grace);
        node.UnderWay.Pin(keys, 1);
        try
        {
            var refused = 0;
            while (slices.Count > 0)
                refused += (await SendAsync(new LinkSets(SetsPurpose.Store, slices.Take()))).Count(ok => !ok);
            if (refused == 0) hold = TimeSpan.Zero;
            return refused;
        }
        finally
        {
            node.Run(UnpinAsync(keys, hold));
        }
    }

    private async Task UnpinAsync(StorageKey[] keys, TimeSpan after)
    {
        await node.PauseAsync(after);
        node.UnderWay.Pin(keys, -1);
    }

    private async Task GreetAsync()
    {
        var (links, sentAt, sentMs) = (node.Links, node.Now, node.Clock.NowMs);
        var hello = new LinkHello(_peerHash == links.Hash ? LinkState.Empty : links);
        var welcome = await SendAsync<LinkWelcome>(node.RequestTo(peer, hello), node.Settings.Request.Timeout);
        ClockOffsetMs = welcome.WallMs - (long)node.Now.TotalMilliseconds;
        SkewMs = Math.Max(0, welcome.WallMs - node.Clock.NowMs) + Math.Min(0, welcome.WallMs - sentMs);
        _peerHash = welcome.Links.IsEmpty ? links.Hash : welcome.Links.Hash;
        if (welcome.Links.IsEmpty)
            Received = RecoveryPoint.Later(Received, welcome.Sent, ClockShift.Of(sentAt, welcome.Now, node.Now));
        else if (node.Links.Accepts(node.Name, peer, welcome.Links)) await node.AdoptAsync(welcome.Links);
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
        if (message is not T) Avoid(contact);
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
