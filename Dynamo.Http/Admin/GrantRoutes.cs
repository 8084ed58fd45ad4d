using Dynamo.Client.Admin;
using Dynamo.Client.Documents;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Admin;

/// <summary>Lists and changes the grants. Each route responds with all of them.</summary>
internal sealed class GrantRoutes(NodeAccess node)
{
    private const string GrantExample = """{"credential":"token:shop","right":"write","prefix":"shop."}""";
    private const string RevokeExample = """{"credential":"token:shop","prefix":"shop."}""";
    private const string DefaultExample = """{"default":"allow"}""";

    public IEnumerable<Route> All =>
    [
        AdminReads.Of("/admin/grants", "getGrants", "The grants of all credentials", typeof(GrantsDocument), ListAsync),
        AdminOrders.Of("grant", "Gives a credential read or write access", typeof(GrantsDocument), GrantAsync) with
        {
            Description = "The first grant confines the credential for good.",
            Body = new(
                typeof(GrantDocument), GrantExample, "The credential, the right, and one of bucket, prefix and metrics."),
        },
        AdminOrders.Of("revoke", "Revokes a grant, or all grants of a credential", typeof(GrantsDocument), RevokeAsync) with
        {
            Body = new(typeof(RevokeOrder), RevokeExample, "The credential, and one of bucket, prefix, metrics and all."),
        },
        AdminOrders.Of("grants", "Sets the access of credentials that never had a grant", typeof(GrantsDocument),
            SetDefaultAsync) with
        {
            Name = "setDefaultAccess",
            Body = new(typeof(DefaultAccessOrder), DefaultExample, "allow or deny."),
        },
    ];

    private Task ListAsync(HttpContext http) =>
        RunAsync(http, timeout => node.Admin.GrantsAsync(node.Self, timeout, http.RequestAborted));

    private async Task GrantAsync(HttpContext http)
    {
        var grant = (await Body.JsonAsync(http, node.MaxValueBytes, HttpJson.Plain.GrantDocument, GrantExample)).ToGrant();
        await RunAsync(http, timeout => node.Admin.GrantAsync(node.Self, grant, timeout, http.RequestAborted));
    }

    private async Task RevokeAsync(HttpContext http)
    {
        var order = await Body.JsonAsync(http, node.MaxValueBytes, HttpJson.Plain.RevokeOrder, RevokeExample);
        var grant = new GrantDocument(order.Credential, null, order.Bucket, order.Prefix, order.Metrics)
            .ToRevocation(order.All == true);
        await RunAsync(http, timeout => grant is null
            ? node.Admin.RevokeAllAsync(node.Self, order.Credential ?? "", timeout, http.RequestAborted)
            : node.Admin.RevokeAsync(node.Self, grant, timeout, http.RequestAborted));
    }

    private async Task SetDefaultAsync(HttpContext http)
    {
        var word =
            (await Body.JsonAsync(http, node.MaxValueBytes, HttpJson.Plain.DefaultAccessOrder, DefaultExample)).Default;
        if (word is not ("allow" or "deny")) throw ProblemException.Wrong("default", word ?? "", "allow or deny");
        await RunAsync(http, timeout =>
            node.Admin.SetDenyByDefaultAsync(node.Self, word == "deny", timeout, http.RequestAborted));
    }

    private async Task RunAsync(HttpContext http, Func<TimeSpan, Task<GrantReport>> command)
    {
        var report = await AdminOrders.DoAsync(
            command(RequestOptions.TimeoutOf(new QueryText(http.Request, "timeout")) ?? node.Timeout));
        await Answer.JsonAsync(http, GrantsDocument.Of(report), HttpJson.Plain.GrantsDocument);
    }
}
