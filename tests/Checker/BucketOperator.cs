using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;

namespace Dynamo.Tests.Checker;

/// <summary>An administrator who changes and drops buckets, one command after another, through any node.</summary>
public sealed class BucketOperator(
    Workload workload, DynamoAdmin admin, DynamoClient client, Func<NodeAddress[]> contacts, Random random)
{
    public const string ChangeOfN = "ChangeOfN";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private double _ttl = Workload.BriefTtl;

    // A change of the protection may still arrive at some node.
    private bool _isProtectionInDoubt;

    /// <summary>Draws a bucket's next quorum; null: quorums never change.</summary>
    public Func<QuorumRules>? NextQuorum { get; init; }

    /// <summary>Whether every member has saved this quorum for the bucket; null: nobody can tell.</summary>
    public Func<string, QuorumRules, bool>? AllHaveQuorum { get; init; }

    public bool Drops { get; init; } = true;

    public async Task RunAsync()
    {
        while (!workload.IsOver)
        {
            await (random.Next(7) switch
            {
                0 when Drops && random.Next(2) == 0 => DropProtectedAsync(),
                1 when Drops && workload.History.Buckets.ContainsKey(Workload.Registers) && random.Next(2) == 0 =>
                    DropAsync(Workload.Registers),
                0 or 1 when Drops => DropAsync(),
                3 or 4 when NextQuorum is not null => SetQuorumAsync(NextQuorum()),
                _ when !workload.HasTtls => Task.CompletedTask,
                2 => SendBadPatchAsync(),
                5 => ToggleTtlAsync(rivalAfter: TimeSpan.FromSeconds(0.3 * random.NextDouble())),
                _ => ToggleTtlAsync(),
            });
            await workload.PauseAsync(TimeSpan.FromSeconds(6 * random.NextDouble()));
        }
    }

    public Task DropAsync(string bucket = Workload.Scratch) => DropAsync(new Operation(Verb.Drop, new Key(bucket, "")));

    /// <summary>Tries a drop while the bucket is protected. Later reads must still find its keys.</summary>
    public async Task DropProtectedAsync()
    {
        if (!_isProtectionInDoubt) await SetProtectedAsync(isProtected: true);
        if (!_isProtectionInDoubt)
        {
            var drop = new Operation(Verb.Drop, new Key(Workload.Scratch, ""));
            await DropAsync(drop);
            drop.Ending = Ending.NoEffect;
        }
        await SetProtectedAsync(isProtected: false);
    }

    private Task DropAsync(Operation drop) => RunAsync(drop, async contact =>
        (await admin.DropBucketAsync(contact, client, drop.Key.Bucket, Timeout)).Unreached.Select(node => node.Name));

    private async Task SetProtectedAsync(bool isProtected)
    {
        try
        {
            _isProtectionInDoubt |= contacts() is not { Length: > 0 } nodes
                || await admin.SetProtectedAsync(nodes[random.Next(nodes.Length)], Workload.Scratch, isProtected, Timeout) is not [];
        }
        catch (DynamoException)
        {
            _isProtectionInDoubt = true;
        }
    }

    /// <summary>Asks for the other TTL together with an invalid option. Later writes must keep the present TTL.</summary>
    public async Task SendBadPatchAsync()
    {
        var ttl = double.IsInfinity(_ttl) ? Workload.BriefTtl : double.PositiveInfinity;
        var command = new Operation(Verb.SetTtl, new Key(Workload.Brief, "")) { Ttl = ttl };
        var patch = random.Next(3) switch
        {
            0 => new BucketPatch(Workload.Brief) { Sites = ["elsewhere"] },
            1 => new BucketPatch(Workload.Brief).With(BucketOption.Feed, 1).With(BucketOption.AllowStale, 1),
            _ => new BucketPatch(Workload.Brief) { Sites = [] }.With(BucketOption.Feed, 1),
        };
        await RunAsync(command, async contact =>
            (await admin.PatchBucketAsync(contact, patch, Timeout, options => WithTtl(options, ttl))).Unreached.Select(n => n.Name));
        // An invalid patch cannot take effect later either.
        command.Ending = Ending.NoEffect;
        await PutBriefAsync();
    }

    /// <summary>Writes follow at once: they must get the new TTL, whichever node coordinates them.</summary>
    /// <param name="rivalAfter">When a second command changes another option through the same node; null: never.</param>
    public async Task ToggleTtlAsync(TimeSpan? rivalAfter = null)
    {
        _ttl = double.IsInfinity(_ttl) ? Workload.BriefTtl : double.PositiveInfinity;
        var rival = Task.CompletedTask;
        await RunAsync(new Operation(Verb.SetTtl, new Key(Workload.Brief, "")) { Ttl = _ttl }, contact =>
        {
            if (rivalAfter is { } delay) rival = SetSiblingLimitAsync(contact, delay, random.Next(20, 1000));
            return ChangeAsync(contact, Workload.Brief, options => WithTtl(options, _ttl));
        });
        await rival;
        await PutBriefAsync();
    }

    private async Task SetSiblingLimitAsync(NodeAddress contact, TimeSpan delay, int limit)
    {
        await workload.PauseAsync(delay);
        try
        {
            await ChangeAsync(contact, Workload.Brief, options => options with { WarnSiblings = limit });
        }
        catch (DynamoException)
        {
            // Whatever its outcome, this command must leave the TTL alone.
        }
    }

    private static BucketOptions WithTtl(BucketOptions options, double ttl) =>
        options with { TtlMs = double.IsInfinity(ttl) ? 0 : (long)(ttl * 1000) };

    private Task<Operation[]> PutBriefAsync() => Task.WhenAll([.. workload.Endpoints.Select(endpoint =>
        workload.SendAsync(endpoint, false, new Operation(Verb.Put, workload.FreshKey(Workload.Brief))))]);

    /// <param name="bucket">Null: any.</param>
    public async Task SetQuorumAsync(QuorumRules quorum, string? bucket = null)
    {
        var history = workload.History;
        bucket ??= random.GetItems([.. history.Buckets.Keys.Except([Workload.Registers])], 1)[0];
        var change = new Operation(Verb.SetQuorum, new Key(bucket, "")) { Quorum = quorum };
        // The replicas take at least this long to adjust.
        if (quorum.N != workload.Quorums[bucket].N) history.Begin(ChangeOfN).End = history.Now + 3;
        await RunAsync(change, contact => ChangeAsync(contact, bucket, options => options with { Quorum = quorum }));
        if (change.IsOk) workload.Quorums[bucket] = quorum;
        if (AllHaveQuorum is { } allHave) _ = WatchSpreadAsync(change, allHave);
    }

    private async Task WatchSpreadAsync(Operation change, Func<string, QuorumRules, bool> allHave)
    {
        for (; !workload.IsOver; await workload.PauseAsync(TimeSpan.FromMilliseconds(200)))
        {
            if (!allHave(change.Key.Bucket, change.Quorum)) continue;
            change.KnownToAllAt = workload.History.Now;
            return;
        }
    }

    private async Task<IEnumerable<string>> ChangeAsync(
        NodeAddress contact, string bucket, Func<BucketOptions, BucketOptions> change) =>
        (await admin.ChangeBucketAsync(contact, bucket, change, Timeout)).Unreached.Select(node => node.Name);

    private async Task RunAsync(Operation command, Func<NodeAddress, Task<IEnumerable<string>>> run)
    {
        if (contacts() is not { Length: > 0 } nodes) return;
        workload.History.Begin(command).Site = workload.Site;
        try
        {
            command.Names = [.. await run(nodes[random.Next(nodes.Length)])];
            command.Ending = Ending.Ok;
        }
        catch (DynamoException e)
        {
            command.Error = e.Message;
        }
        workload.History.End(command);
    }
}
