using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Documents;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Admin;

/// <summary>Changes the cluster: stages changes, plans and commits them, drains nodes, sets feeds.</summary>
internal sealed class AdminOrders(NodeAccess node)
{
    private const string Address = """{"address":"127.0.0.1:7105"}""";
    private const string Node = """{"node":"n3"}""";
    private const string Replacement = """{"node":"n3","address":"127.0.0.1:7105"}""";
    private const string PlanId = """{"plan":"0123456789abcdef"}""";
    private const string On = """{"on":true}""";
    private const string Feed = """{"bucket":"shop","retention":"24h"}""";
    private const string Retentions = "a duration from 10s to 365d, or off";
    private static readonly string[] Parameters = ["timeout"];

    public IEnumerable<Route> All =>
    [
        Of("join", "Stages the join of a running node", typeof(StagedDocument), JoinAsync) with { Body = new(typeof(JoinOrder), Address, "The node's address.") },
        Of("leave", "Stages the graceful removal of a node", typeof(StagedDocument), LeaveAsync) with { Body = new(typeof(LeaveOrder), Node, "The node's name.") },
        Of("replace", "Stages the replacement of a live or dead node", typeof(StagedDocument), ReplaceAsync) with
        {
            Body = new(typeof(ReplaceOrder), Replacement, "The old node's name, and the address of a running node that has not joined."),
        },
        Of("force-remove", "Stages the removal of a node without handoff", typeof(StagedDocument), ForceRemoveAsync) with
        {
            Name = "forceRemove",
            Description = """Data held only by that node is lost. A live node needs {"yes":true}.""",
            Body = new(typeof(ForceRemoveOrder), Node, "The node's name."),
        },
        Of("plan", "Previews the staged changes", typeof(PlanDocument), PlanAsync),
        Of("commit", "Commits the staged changes", typeof(CommitDocument), CommitAsync) with
        {
            Description = """A plan that may lose writes, or leaves too few nodes for a quorum, needs {"yes":true}.""",
            Body = new(typeof(CommitOrder), PlanId, "Commit only if the plan still has this id.", IsRequired: false),
        },
        Of("clear", "Discards the staged changes", typeof(StagedDocument), ClearAsync),
        Of("drain", "Starts or cancels draining a node", typeof(DrainDocument), DrainAsync) with
        {
            ServesWaitingNode = true,
            Description = "A draining node rejects new requests and hands off its hints. Poll until it is done.",
            Body = new(typeof(DrainOrder), On, "The node (default: this one), and whether to start or cancel the drain.", IsRequired: false),
        },
        Of("feed", "Turns a bucket's change feed on or off", typeof(FeedSettingDocument), FeedAsync) with
        {
            Description = "A shorter retention, or off, expires the consumers' cursors.",
            Body = new(typeof(FeedOrder), Feed, $"The bucket, and the retention: {Retentions}."),
        },
    ];

    public static Route Of(string order, string summary, Type type, RequestDelegate handler) => new(
        "POST", $"/admin/{order}", order, "admin", summary, handler)
    {
        Parameters = RequestOptions.Timeout,
        Answers =
        [
            new(200, "Done.", type, MediaTypes.Json), Failures.Problem(400, "Invalid parameter or body."), Failures.Problem(404, "There is no such node."),
            Failures.Problem(409, "The cluster's state does not allow it."), Failures.TooLarge, Failures.Problem(415, "The body is not application/json."),
            Failures.Problem(504, "A node timed out."),
        ],
    };

    private async Task JoinAsync(HttpContext http)
    {
        var timeout = TimeoutOf(http);
        var asked = await Body.JsonAsync(http, node.MaxValueBytes, HttpJson.Plain.JoinOrder, Address);
        await DoAsync(node.Admin.JoinAsync(node.Self, AddressOf(asked.Address), timeout, http.RequestAborted));
        await StagedAsync(http, timeout);
    }

    private async Task LeaveAsync(HttpContext http)
    {
        var timeout = TimeoutOf(http);
        var asked = await Body.JsonAsync(http, node.MaxValueBytes, HttpJson.Plain.LeaveOrder, Node);
        var member = await MemberAsync(http, NameOf(asked.Node, Node), timeout);
        await DoAsync(node.Admin.LeaveAsync(node.Self, member.Id, timeout, http.RequestAborted));
        await StagedAsync(http, timeout);
    }

    private async Task ReplaceAsync(HttpContext http)
    {
        var timeout = TimeoutOf(http);
        var asked = await Body.JsonAsync(http, node.MaxValueBytes, HttpJson.Plain.ReplaceOrder, Replacement);
        var (name, address) = (NameOf(asked.Node, Replacement), AddressOf(asked.Address));
        var old = await MemberAsync(http, name, timeout);
        var successor = await DoAsync(node.Admin.IntroduceAsync(node.Self, address, timeout, http.RequestAborted));
        await DoAsync(node.Admin.ReplaceAsync(node.Self, old.Id, successor, timeout, http.RequestAborted));
        await StagedAsync(http, timeout);
    }

    private async Task ForceRemoveAsync(HttpContext http)
    {
        var timeout = TimeoutOf(http);
        var asked = await Body.JsonAsync(http, node.MaxValueBytes, HttpJson.Plain.ForceRemoveOrder, Node);
        var lost = new NodeId(NameOf(asked.Node, Node));
        var cluster = await node.Admin.ClusterAsync(node.Self, timeout, http.RequestAborted);
        if (!cluster.IsUnmet(lost) && await MemberAsync(http, lost.Name, timeout) is var member && !asked.Yes
            && await node.Admin.WhyNotForceRemoveAsync(cluster, member, timeout, http.RequestAborted) is { } reason)
            throw new ProblemException(409, $$"""{{reason}}; {"yes":true} removes it anyway""", "yes");
        await DoAsync(node.Admin.ForceRemoveAsync(node.Self, lost, timeout, http.RequestAborted));
        await StagedAsync(http, timeout);
    }

    private async Task PlanAsync(HttpContext http) =>
        await Answer.JsonAsync(http, PlanDocument.Of(await DoAsync(node.Admin.PlanAsync(node.Self, TimeoutOf(http), http.RequestAborted))), HttpJson.Plain.PlanDocument);

    private async Task CommitAsync(HttpContext http)
    {
        var timeout = TimeoutOf(http);
        var asked = await Body.JsonAsync(http, node.MaxValueBytes, HttpJson.Plain.CommitOrder, PlanId, new CommitOrder());
        var contact = (await node.Admin.ClusterAsync(node.Self, timeout, http.RequestAborted)).CommitContact(node.Self);
        var plan = await DoAsync(node.Admin.PlanAsync(contact, timeout, http.RequestAborted));
        switch (plan.ObjectionTo(asked.Plan, acceptsShortfall: asked.Yes, acceptsLoss: asked.Yes))
        {
            case (CommitGuard.PlanChanged, var reason):
                throw new ProblemException(409, $"plan: {reason}: review it with POST /admin/plan", "plan");
            case (CommitGuard.RemovesLiveNode, var reason):
                throw new ProblemException(
                    409, $"plan: is missing, and {reason}: pass its id {plan.Id}, or cancel with POST /admin/clear", "plan");
            case (CommitGuard.MayLoseWrites, var loss):
                throw new ProblemException(409, $$"""{{loss}}. Cancel with POST /admin/clear, or send {"yes":true}""", "yes");
            case var (_, harm):
                throw new ProblemException(409, $$"""{{harm}}. Lower the quorums first, or send {"yes":true}""", "yes");
        }
        if (!await DoAsync(node.Admin.CommitAsync(contact, plan, timeout, http.RequestAborted)))
            throw new ProblemException(409, "another operator's plan won: this one was not applied; see GET /admin/status, then stage and plan again");
        await Answer.JsonAsync(http, new CommitDocument(plan.Id, plan.Epoch, plan.Moves), HttpJson.Plain.CommitDocument);
    }

    private async Task ClearAsync(HttpContext http)
    {
        var timeout = TimeoutOf(http);
        await node.Admin.ClearAsync(node.Self, timeout, http.RequestAborted);
        await StagedAsync(http, timeout);
    }

    private async Task DrainAsync(HttpContext http)
    {
        var timeout = TimeoutOf(http);
        var asked = await Body.JsonAsync(http, node.MaxValueBytes, HttpJson.Plain.DrainOrder, On, new DrainOrder());
        var cluster = await node.Admin.ClusterAsync(node.Self, timeout, http.RequestAborted);
        var member = await MemberAsync(http, asked.Node ?? cluster.Node.Name, timeout);
        var state = await node.Admin.DrainAsync(member.Address, asked.On, timeout, http.RequestAborted);
        await Answer.JsonAsync(http, new DrainDocument(member.Id.Name, state.IsOn, state.InFlight, state.HintsHeld, state.IsDone), HttpJson.Plain.DrainDocument);
    }

    private async Task FeedAsync(HttpContext http)
    {
        var timeout = TimeoutOf(http);
        var (bucket, text) = await Body.JsonAsync(http, node.MaxValueBytes, HttpJson.Plain.FeedOrder, Feed);
        if (bucket is null || text is null)
        {
            var field = bucket is null ? "bucket" : "retention";
            throw new ProblemException(400, $"{field}: is missing: expected {Feed}", field, Feed);
        }
        if (StorageKey.WhyNotBucket(bucket) is { } reason) throw new ProblemException(400, $"bucket: {reason}", "bucket");
        TimeSpan? retention = text == "off" ? null
            : RetentionText.Parse(text) ?? throw ProblemException.Wrong("retention", text, Retentions);
        var unreached = await DoAsync(node.Admin.SetFeedAsync(node.Self, bucket, retention, timeout, http.RequestAborted));
        var done = new FeedSettingDocument(
            bucket, (long?)retention?.TotalMilliseconds, unreached.Count == 0 ? null : [.. unreached.Select(id => id.Name)]);
        await Answer.JsonAsync(http, done, HttpJson.Plain.FeedSettingDocument);
    }

    private async Task StagedAsync(HttpContext http, TimeSpan timeout)
    {
        var unreached = await node.Admin.SpreadAsync(node.Self, timeout, http.RequestAborted);
        var cluster = await node.Admin.ClusterAsync(node.Self, timeout, http.RequestAborted);
        var staged = new StagedDocument(
            cluster.Ring.Epoch, [.. cluster.Staged.Select(ChangeDocument.Of)],
            unreached.Count == 0 ? null : [.. unreached.Select(member => member.Name)]);
        await Answer.JsonAsync(http, staged, HttpJson.Plain.StagedDocument);
    }

    private async Task<MemberInfo> MemberAsync(HttpContext http, string name, TimeSpan timeout)
    {
        var members = (await node.Admin.ClusterAsync(node.Self, timeout, http.RequestAborted)).Present.ToArray();
        return Array.Find(members, m => m.Id.Name == name)
            ?? throw new ProblemException(404, $"node: there is no '{name}': members are {string.Join(", ", members.Select(m => m.Id.Name))}", "node");
    }

    private static string NameOf(string? name, string example) =>
        name is [_, ..] ? name : throw new ProblemException(400, $"node: is missing: expected {example}", "node", example);

    private static NodeAddress AddressOf(string? text)
    {
        try
        {
            return NodeAddress.Parse(text ?? "");
        }
        catch (FormatException)
        {
            throw ProblemException.Wrong("address", text ?? "", "host:port of a running node");
        }
    }

    // The request is right, but the cluster's state does not allow it.
    public static async Task<T> DoAsync<T>(Task<T> order)
    {
        try
        {
            return await order;
        }
        catch (DynamoBadRequestException e)
        {
            throw new ProblemException(409, e.Message);
        }
    }

    private TimeSpan TimeoutOf(HttpContext http) => RequestOptions.TimeoutOf(new QueryText(http.Request, Parameters)) ?? node.Timeout;
}
