using Dynamo.Core.Linearizable;
using Dynamo.Core.Versioning;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>
/// One linearizable key, with the product's rounds and votes but without actors, so that a course can order every message.
/// A course is a list of the names that <see cref="Actions"/> gives.
/// </summary>
/// <param name="random">Chooses a request's context and clock; null: the last read, and exact clocks.</param>
internal sealed class RoundModel(ModelRing ring, RoundRule without, Random? random = null)
{
    private const long TtlMs = 1_000_000;
    private static readonly Key Key = new(ModelRing.Bucket, "key");
    private static readonly string[] Kinds = ["get", "claim", "lease", "swap", "delete", "put", "restore"];

    private readonly List<ModelRequest> _requests = [];
    private readonly Dictionary<int, double> _expiredAt = [];
    private double _ticks;

    public ModelRing Ring => ring;

    public RoundRule Without => without;

    public ModelStores Stores { get; } = new(ring, without);

    public IReadOnlyList<ModelRequest> Requests => _requests;

    /// <summary>The sets that have reached some node, and so may reach any other.</summary>
    public List<VersionSet> Sent { get; } = [];

    public long ClusterMs { get; private set; } = 1;

    public int LostDisks { get; private set; }

    public double Tick() => ++_ticks;

    /// <summary>Everything that can happen next, apart from the steps of the requests.</summary>
    public IEnumerable<(string Name, Action Run)> Actions()
    {
        ModelRequest[] running = [.. _requests.Where(request => !request.IsOver)];
        foreach (var node in Stores.Nodes)
        {
            var n = node.Number;
            var isFree = without == RoundRule.OneRoundPerNode || !running.Any(request => request.At == node);
            foreach (var kind in Kinds.Where(kind => ring.HoldersAt(node.Stage).Contains(n)))
            {
                if (isFree) yield return ($"{kind}@{n}", () => Add(kind, node).Request.Begin());
                else yield return ($"queue-{kind}@{n}", () => Enqueue(kind, node));
            }
            if (node.Waiting.Requests.Any() && !running.Any(request => request.At == node && request.HasBegun))
                yield return ($"next@{n}", () => node.Waiting.TakeTurn()!.Request.Begin());
            foreach (var other in Stores.Nodes.Where(other => other != node))
            {
                if (ring.HoldersAt(node.Stage).Contains(n))
                    yield return ($"repair@{n}<{other.Number}", () => node.Merge(other.Set));
                if (!node.Set.IsEmpty && !Stores.Nodes.Any(any => any.HasGap))
                    yield return ($"lose-disk@{n}<{other.Number}", () => LoseDisk(node, other.Stage));
            }
            if (Sent.Count > 0)
                yield return ($"stray@{n}", () => node.Merge(Sent[random?.Next(Sent.Count) ?? Sent.Count - 1]));
            foreach (var action in Stores.ActionsOf(node)) yield return action;
        }
        if (_requests.Exists(request => request.Record.Ttl is not null)) yield return ("expire", Expire);
        // The grace period outlasts every request and every message.
        if (running.Length == 0 && Stores.AreEqualAndDeleted && !Stores.Nodes[0].Set.Equals(Stores.Reapable))
            yield return ("grace-passes", PassGrace);
    }

    /// <returns>Null: the key has kept its promises so far.</returns>
    public string? Violation()
    {
        var shown = Stores.Nodes.Aggregate(VersionSet.Empty, (all, node) => all.Merge(node.Set.Committed()));
        if (shown.Siblings.Count(sibling => !sibling.IsTombstone) > 1) return "the key has two values";
        var refused = _requests.Where(request => request.IsOver && !request.Record.MayHaveEffect);
        if (refused.Any(request => shown.Holding((ulong)request.Record.Number) is not null))
            return "a refused write took effect";
        var history = new RegisterHistory(
            _requests.Select(request => request.Record),
            write => _expiredAt.GetValueOrDefault(write.Number, double.PositiveInfinity), mayRepeat: _ => false)
        {
            ClosesDoubts = true,
        };
        return history.WhyNot();
    }

    private void Enqueue(string kind, ModelNode node)
    {
        var (request, operation) = Add(kind, node);
        node.Waiting.Add(request, operation);
    }

    private (ModelRequest Request, RegisterOperation Operation) Add(string kind, ModelNode node)
    {
        var number = _requests.Count + 1;
        var reads = _requests.FindAll(request => request.Record is { Verb: Verb.Get, IsOk: true });
        var read = kind is "get" or "claim" or "lease" || reads.Count == 0 ? null
            : reads[random is null || random.Next(2) == 0 ? reads.Count - 1 : random.Next(reads.Count)];
        var verb = kind switch
        {
            "get" => Verb.Get,
            "put" => Verb.Put,
            _ when read is not { Record.Shown.Count: > 0 } => Verb.PutIfAbsent,
            "delete" => Verb.DeleteIfUnchanged,
            _ => Verb.PutIfUnchanged,
        };
        var record = new Operation(verb, Key)
        {
            Number = number,
            Start = Tick(),
            Saw = read?.Record.Shown ?? [],
            Ttl = kind == "lease" ? 1 : null,
            IgnoresExpiry = kind == "restore" && read?.State!.Siblings is [{ ExpiresMs: > 0 }],
        };
        var context = read?.State!.Clock ?? CausalContext.Empty;
        var operation = kind == "restore" && verb == Verb.PutIfUnchanged
            ? RestoreOf(record, context, node)
            : ChangeOf(record, context, node);
        _requests.Add(new ModelRequest(this, node, record, operation, clockLeadMs: random?.Next(3) ?? 0));
        return (_requests[^1], operation);
    }

    private RegisterOperation ChangeOf(Operation record, CausalContext context, ModelNode node)
    {
        if (record.Verb == Verb.Get) return RegisterOperation.Read;
        if (without == RoundRule.ReapedContextFails && node.Set.IsEmpty) context = CausalContext.Empty;
        if (without == RoundRule.PlainWritesHaveACondition && record.Verb == Verb.Put) context = node.Set.Committed().Clock;
        var condition = record.Verb switch { Verb.Put => PutCondition.None, Verb.PutIfAbsent => PutCondition.IfAbsent, _ => PutCondition.IfContext };
        var expiresMs = record.Ttl is null ? 0 : ClusterMs + TtlMs;
        return new RegisterOperation.Change(
            new Write(context, new byte[1], record.IsDelete, (ulong)record.Number, 0, expiresMs), condition);
    }

    // As an undelete does, but after any read. The set descends from that read, so it acts like a conditional put.
    private RegisterOperation.Adopt RestoreOf(Operation record, CausalContext context, ModelNode node)
    {
        if (without == RoundRule.RestoresDescend) context = context.Join(node.Set.Committed().Clock);
        var dot = new Dot(new Tenure(new StoreId(0), record.Number), 1);
        return new(VersionSet.Of(new Write(context, new byte[1], IsTombstone: false, (ulong)record.Number, 0), dot));
    }

    private void LoseDisk(ModelNode node, Stage stage)
    {
        LostDisks++;
        Stores.LoseDisk(node, stage);
        foreach (var request in _requests.Where(request => request.At == node))
        {
            request.GiveUp();
            request.InFlight.RemoveAll(ask => ask.Request.IsOwn);
        }
    }

    private void Expire()
    {
        ClusterMs += TtlMs;
        foreach (var request in _requests.Where(request => request.Record.Ttl is not null))
            _expiredAt.TryAdd(request.Record.Number, Tick());
        if (without != RoundRule.ExpiryIsAWrite) return;
        var node = Stores.Nodes[0];
        node.Record = node.Record with { Versions = node.Set.WithoutExpired(ClusterMs) };
        ClusterMs -= TtlMs;
    }

    private void PassGrace()
    {
        Stores.Reapable = Stores.Nodes[0].Set;
        ClusterMs += 10;
        Sent.Clear();
        foreach (var request in _requests) request.InFlight.Clear();
        foreach (var node in Stores.Nodes) node.Unsynced.Clear();
    }
}
