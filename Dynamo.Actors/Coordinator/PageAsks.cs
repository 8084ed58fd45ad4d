using System.Runtime.InteropServices;
using Dynamo.Actors.Storage;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Asks the own replica for pages, and witnesses for their verdicts. A flush sends what has gathered for each, and a
/// handler runs in a later turn. Its argument is null if no response came in time.
/// </summary>
internal sealed class PageAsks(RequestContext context)
{
    // One reader serves a batch, so a batch is no more work than the largest page.
    private const int MaxRecords = PageMerge.MaxKeys;
    private const int MaxPages = 64;

    private readonly List<(PageRead Asked, Action<OwnPage?> Handle)> _reads = [];
    private readonly Dictionary<NodeId, List<(PageClaim Asked, Action<ProofVerdict?> Handle)>> _claims = [];

    private TimeSpan Timeout => context.Settings.Request.ReplicaTimeout;

    public void Read(PageRead read, Action<OwnPage?> handle) => _reads.Add((read, handle));

    public void Confirm(NodeId witness, PageClaim claim, Action<ProofVerdict?> handle) =>
        (CollectionsMarshal.GetValueRefOrAddDefault(_claims, witness, out _) ??= []).Add((claim, handle));

    public void Flush()
    {
        if (_reads.Count > 0) SendAll(_reads, read => read.Size, SendReads);
        _reads.Clear();
        foreach (var (witness, claims) in _claims) SendAll(claims, claim => claim.Names, batch => SendClaims(witness, batch));
        _claims.Clear();
    }

    private void SendAll<TAsked, THandler>(
        List<(TAsked Asked, THandler Handle)> queued, Func<TAsked, int> sizeOf, Action<List<(TAsked Asked, THandler Handle)>> send)
    {
        // On slow disks, each page gets a reader of its own.
        var maxPages = context.Node.HasSlowReads() ? 1 : MaxPages;
        for (int start = 0, end; start < queued.Count; start = end)
        {
            var room = new ByteBudget(MaxRecords, maxPages);
            end = start;
            while (end < queued.Count && room.TryTake(sizeOf(queued[end].Asked))) end++;
            send(queued[start..end]);
        }
    }

    private void SendReads(List<(PageRead Asked, Action<OwnPage?> Handle)> batch)
    {
        var request = new PageBatch([.. batch.Select(read => read.Asked)]);
        context.Asks.Await(request, context.Node.Replica.Ask<OwnPages>(request, Timeout), (response, _) =>
        {
            for (var i = 0; i < batch.Count; i++) batch[i].Handle(response?.Pages[i]);
        });
    }

    private void SendClaims(NodeId witness, List<(PageClaim Asked, Action<ProofVerdict?> Handle)> batch)
    {
        var request = new ProofBatch([.. batch.Select(claim => claim.Asked)]);
        var ask = context.Replicas.With(witness, NodePaths.Replica, replica => replica.Ask<ProofVerdicts>(request, Timeout));
        context.Asks.Await(request, ask, (response, _) =>
        {
            if (response?.Verdicts.Length != batch.Count) response = null;
            for (var i = 0; i < batch.Count; i++) batch[i].Handle(response?.Verdicts[i]);
        });
    }
}
