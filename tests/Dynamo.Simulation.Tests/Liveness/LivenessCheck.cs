using Dynamo.Client;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.Backups;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>
/// While faults last, demands every request, refill, backup and ring change that the <see cref="Oracle"/> deems
/// possible.
/// </summary>
internal sealed class LivenessCheck(SimCluster cluster, Workload workload, Chaos chaos, Mirror mirror, Random random)
{
    private const int Probes = 10;
    private static readonly TimeSpan DetectionTime = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan AdminTimeout = TimeSpan.FromSeconds(2);

    // The simulation throttles moves to as little as 8 KiB/s.
    private static readonly TimeSpan MoveLimit = TimeSpan.FromMinutes(4);

    private readonly List<Violation> _found = [];
    private Oracle _oracle = new(cluster);

    private Tally Tally => workload.History.Tally;

    private IEnumerable<SimNode> Running => cluster.Members.Where(node => node.Process.IsAlive);

    public IReadOnlyList<Violation> Run()
    {
        cluster.World.RunFor(DetectionTime);
        _oracle = new Oracle(cluster);
        Demand(OpenRefills);
        cluster.Finish(ProbeAsync());
        if (cluster.Shape.Buckets.ContainsKey(Workload.Registers))
            _found.AddRange(new RegisterLiveness(cluster, workload, _oracle).Run());
        Follow();
        BackUp();
        if (_found.Count == 0 && cluster.State.Ring.IsSettled) ChangeRing();
        return _found;
    }

    private IEnumerable<string> OpenRefills() =>
        from range in _oracle.Partitions.Select(_oracle.RangeOf)
        from node in _oracle.Primaries(range)
        where _oracle.CanRefill(node, range) && node.Engine!.Gaps.Overlaps(range.First, range.Last)
        select $"{node.Id} does not finish the refill from token {range.First}";

    private async Task ProbeAsync()
    {
        var history = workload.History;
        Key[] written = [.. history.Keys.Where(key => key.Bucket == Workload.Plain)];
        foreach (var key in written.Length == 0 ? [] : random.GetItems(written, Probes)) await GetAsync(key);
        for (var i = 0; i < Probes; i++) await PutAndGetAsync(workload.FreshKey(Workload.Plain));
        for (var i = 0; i < Probes / 2; i++)
        {
            await ReadAndWriteAsync(Verb.Update, workload.FreshKey(Workload.Data, KeyKind.Counter));
            await ReadAndWriteAsync(Verb.PutIfAbsent, workload.FreshKey(Workload.Plain));
        }
        foreach (var item in history.Items.DistinctBy(item => (item.Bucket, item.Collection)).Take(Probes / 2))
        {
            var (range, quorum) = (Oracle.RangeOfCollection(item), workload.Quorums[item.Bucket]);
            // A read of a linearizable item may need a round, like a get of that item.
            var hasVoters = item.Bucket != Workload.Registers || _oracle.CanVote(range, quorum.N, storesValue: false);
            await SendAsync(
                new Operation(Verb.Query, new Key(item.Bucket, "")) { Selection = new(item.Collection) },
                hasVoters && _oracle.CanRead(range, quorum));
        }
        var canList = _oracle.Partitions.All(p => _oracle.CanRead(_oracle.RangeOf(p), workload.Quorums[Workload.Plain]));
        await SendAsync(new Operation(Verb.List, new Key(Workload.Plain, "")), canList);
        if (canList) return;
        foreach (var key in written.Take(Probes))
            await SendAsync(new Operation(Verb.Get, key) { AllowsStale = true }, HasPrimary(Oracle.RangeOf(key)));
        await SendAsync(
            new Operation(Verb.List, new Key(Workload.Plain, "")) { AllowsStale = true },
            _oracle.Partitions.Select(_oracle.RangeOf).All(HasPrimary));

        bool HasPrimary(KeyRange range) =>
            _oracle.Primaries(range, workload.Quorums[Workload.Plain].N).Any(node => node.Process.IsAlive);
    }

    private Task<Operation> GetAsync(Key key) =>
        SendAsync(new Operation(Verb.Get, key), _oracle.CanRead(Oracle.RangeOf(key), workload.Quorums[key.Bucket]));

    private async Task PutAndGetAsync(Key key)
    {
        var (range, quorum) = (Oracle.RangeOf(key), workload.Quorums[key.Bucket]);
        var put = await SendAsync(new Operation(Verb.Put, key), _oracle.CanWrite(range, quorum));
        var get = await GetAsync(key);
        // With one primary that takes writes, the put is on that primary, and the others will never get it.
        if (put is { IsOk: true, Primaries: > 0 } && get.IsOk
            && _oracle.Primaries(range, quorum.N).Where(Oracle.TakesWrites).ToArray() is [var only] && _oracle.Holds(only, range)
            && Tally.Judges(Rule.NotOutvoted) && get.Shown.Count == 0)
            _found.Add(new(Rule.NotOutvoted, $"{get}: misses {put}, which {only.Id} holds"));
    }

    private Task<Operation> ReadAndWriteAsync(Verb verb, Key key)
    {
        var (range, quorum) = (Oracle.RangeOf(key), workload.Quorums[key.Bucket]);
        return SendAsync(new Operation(verb, key), _oracle.CanRead(range, quorum) && _oracle.CanWrite(range, quorum));
    }

    private async Task<Operation> SendAsync(Operation request, bool isOwed)
    {
        await workload.SendAsync(workload.Endpoints[random.Next(workload.Endpoints.Count)], isStrict: false, request);
        if (Tally.Judges(Rule.Available, isOwed) && request.Ending is not (Ending.Ok or Ending.Denied))
            _found.Add(new(Rule.Available, $"{request}"));
        return request;
    }

    private void Follow()
    {
        var isOwed = _oracle.CanFollow(workload.Quorums[mirror.Copy.Bucket].N);
        // A timeout that rides out outages must not delay the events that can be delivered.
        if (isOwed && random.Next(2) == 0) (mirror.Timeout, cluster.World.LosesFeedRead) = (3 * DetectionTime, true);
        var began = cluster.World.Now;
        var (failure, delay) = (cluster.Run(mirror.CatchUpAsync(), MoveLimit), cluster.World.Now - began);
        if (Tally.Judges(Rule.Available, isOwed) && (failure is not null || delay > DetectionTime))
            _found.Add(new(Rule.Available, $"after {delay.TotalSeconds:0} s of the feed: {failure ?? "caught up"}"));
        (mirror.Timeout, cluster.World.LosesFeedRead) = (null, false);
    }

    private void BackUp()
    {
        var backups = new BackupOperator(cluster, workload, random);
        if (cluster.Run(backups.TryBackUpAsync(Running), MoveLimit) is { } failure && _oracle.CanBackUp)
            _found.Add(new(Rule.BackupEnds, failure));
        _found.AddRange(backups.CheckContents());
    }

    // The manual's remedies: a dead node, or one whose disk hangs, is replaced or removed, and a full cluster grows.
    // A node may also leave.
    private void ChangeRing()
    {
        foreach (var hung in Running.Where(node => node.Disk.IsHung).ToArray()) cluster.Kill(hung, losesTail: false);
        SimNode[] dead = [.. cluster.Nodes.Take(cluster.Shape.Nodes).Except(Running)];
        // A founder that never ran has nothing to lose.
        if (!dead.All(node => node.Engine is null || chaos.TryLose(node.Id))) return;
        var (admin, spare) = (cluster.Admin("remedy"), cluster.Nodes[^1]);
        var contact = Running.First().Address;
        var leaving = dead.Length == 0 && random.Next(2) == 0 ? Running.Last() : null;
        cluster.Start(spare);
        cluster.World.RunFor(DetectionTime);
        var change = workload.History.Begin(History.RingChange);
        if (dead.Length > 0) workload.History.BeginRemoval(workload.Site, dead.Select(node => node.Disk.EverHeld.Keys));
        try
        {
            cluster.Finish(dead.FirstOrDefault(leaving) is { Engine: not null } old
                ? admin.ReplaceAsync(contact, old.Id, spare.Id, AdminTimeout)
                : admin.StageAsync(contact, spare.Id, ChangeKind.Join, null, AdminTimeout));
            foreach (var node in dead.Where(node => node != dead[0] || node.Engine is null))
                cluster.Finish(admin.StageAsync(contact, node.Id, ChangeKind.ForceRemove, null, AdminTimeout));
            var plan = cluster.Run(admin.PlanAsync(contact, AdminTimeout), MoveLimit);
            cluster.Finish(admin.SubmitAsync(contact, plan, AdminTimeout));
        }
        catch (DynamoException e)
        {
            _found.Add(new(Rule.Progress, $"a ring change was refused: {e.Message}"));
            return;
        }
        cluster.World.RunFor(TimeSpan.FromSeconds(3));
        foreach (var removed in dead) (removed.IsGone, removed.LastWords) = (true, "replaced");
        if (!IsPossible(cluster.State.Ring)) return;
        Demand(() => Running.Where(node => !node.Disk.IsFull && !node.State.Ring.IsSettled)
            .Select(node => $"{node.Id} does not finish the ring change"));
        // A store that cannot commit cannot drop its copies either.
        if (leaving is { Disk.IsFull: false } && HasRoomForHandOff(leaving))
            Demand(() => leaving.IsGone ? [] : [$"{leaving.Id} does not finish its handoff"]);
        change.End = workload.History.Now;
    }

    // Each node that gains keys must store them.
    private bool IsPossible(RingVersion ring) => (
        from n in workload.Quorums.Values.Append(cluster.Shape.Default.Quorum).Select(quorum => quorum.N).Distinct()
        from partition in _oracle.Partitions
        from id in ring.To.Primaries(partition, n).ToArray().Except(ring.From.Primaries(partition, n).ToArray())
        select id).All(id => Oracle.TakesWrites(Node(id)));

    private bool HasRoomForHandOff(SimNode leaving) => workload.Quorums.Values.All(quorum =>
        quorum.N - Running.Count(node => node != leaving && !node.Disk.TakesWrites) >= Math.Max(quorum.W, (quorum.N / 2) + 1));

    private SimNode Node(NodeId id) => cluster.Nodes.Single(node => node.Id == id);

    private void Demand(Func<IEnumerable<string>> obstacles)
    {
        Tally.Judges(Rule.Progress);
        var end = cluster.World.Now + MoveLimit;
        while (obstacles().Any() && cluster.World.Now < end) cluster.World.RunFor(TimeSpan.FromSeconds(1));
        _found.AddRange(obstacles().Take(1).Select(text => new Violation(Rule.Progress, text)));
    }
}
