using System.Diagnostics;
using Dynamo.Bench.Processes;
using Dynamo.Bench.Rivals;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Dynamo.Bench.Tail;

/// <summary>Three members of etcd, with default timeouts.</summary>
internal sealed class EtcdCluster(string program, string folder, CancellationToken cancellation)
    : TailCluster(folder, EtcdNodes.Members, cancellation)
{
    public const string Follower = "follower", Leader = "leader";

    // Entries that a member may be behind under load.
    private const ulong MaxLag = 200;
    private static readonly int[] Ports = [FirstPort, FirstPort + 2, FirstPort + 4];
    private readonly GrpcChannel[] _members = [.. Ports.Select(EtcdMembers.Connect)];
    private bool _isRejoining;

    public override string[] Roles => [Follower, Leader];

    public override string[] Client => ["etcd", "", .. Ports.Select(port => $"{port}")];

    /// <summary>A member that has lost its data must be removed and added again.</summary>
    public override async Task WipeAsync()
    {
        var (id, cluster) = ((await StatusAsync(0)).Header.MemberId, new Cluster.ClusterClient(_members[1]));
        await base.WipeAsync();
        await UntilAsync("the member's removal", async () => await cluster.MemberRemoveAsync(new() { ID = id }) is not null);
        await UntilAsync("the member's addition", async () =>
            await cluster.MemberAddAsync(new() { PeerURLs = { $"http://127.0.0.1:{Ports[0] + 1}" } }) is not null);
        _isRejoining = true;
    }

    public override async Task RecoverAsync(string role)
    {
        await UntilAsync($"making the victim a {role}", async () =>
        {
            if (!await IsCaughtUpAsync()) return false;
            var all = await Task.WhenAll(Ports.Select((_, node) => StatusAsync(node)));
            var leader = Array.FindIndex(all, status => status.Header.MemberId == all[0].Leader);
            if (leader < 0) return false;
            if ((leader == 0) == (role == Leader)) return true;
            await MaintenanceOf(leader).MoveLeaderAsync(new() { TargetID = all[role == Leader ? 0 : 1].Header.MemberId });
            return false;
        });
        await Task.Delay(TimeSpan.FromSeconds(1), Cancellation);
    }

    /// <summary>Drops the history, and returns the victim's disk space.</summary>
    public override async Task CompactAsync()
    {
        await new KV.KVClient(_members[0]).CompactAsync(new() { Revision = (await StatusAsync(0)).Header.Revision, Physical = true });
        await MaintenanceOf(0).DefragmentAsync(new());
    }

    public override async Task BackUpAsync()
    {
        await using var file = File.Create(Path.Combine(Folder, "backup"));
        using var snapshot = MaintenanceOf(0).Snapshot(new(), cancellationToken: Cancellation);
        await foreach (var part in snapshot.ResponseStream.ReadAllAsync(Cancellation)) await file.WriteAsync(part.Blob.Memory, Cancellation);
        file.Flush(flushToDisk: true);
    }

    public override void Dispose()
    {
        foreach (var member in _members) member.Dispose();
        base.Dispose();
    }

    protected override ProcessStartInfo CommandOf(int node) => Tool.Redirected(
        program, [.. Etcd.Arguments(node, Ports, Folder), "--initial-cluster-state", _isRejoining ? "existing" : "new"]);

    protected override string DataOf(int node) => Path.Combine(Folder, $"n{node}");

    protected override async Task<bool> IsReadyAsync()
    {
        var read = new RangeRequest { Key = ByteString.CopyFromUtf8("ready") };
        foreach (var member in _members) await new KV.KVClient(member).RangeAsync(read, deadline: DateTime.UtcNow.AddSeconds(1));
        return true;
    }

    protected override async Task<bool> IsCaughtUpAsync() =>
        await IsReadyAsync() && (await StatusAsync(1)).RaftIndex <= (await StatusAsync(0)).RaftAppliedIndex + MaxLag;

    private Maintenance.MaintenanceClient MaintenanceOf(int node) => new(_members[node]);

    private Task<StatusResponse> StatusAsync(int node) =>
        MaintenanceOf(node).StatusAsync(new(), deadline: DateTime.UtcNow.AddSeconds(1)).ResponseAsync;
}
