using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>Waits until enough nodes of a site have saved an order.</summary>
/// <remarks>The links are the contact's, after the order.</remarks>
internal sealed class OrderConfirmation(
    NodeQuestions nodes, NodeAddress contact, LinkState ordered, TimeSpan timeout, CancellationToken cancellation)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    // A node that is down must not hold up a caller with a generous timeout.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(15);

    /// <returns>Null: the site has confirmed the order.</returns>
    public async Task<string?> WhyUnconfirmedAsync(ConfirmOrders request)
    {
        var deadline = nodes.Now + (timeout < MaxWait ? timeout : MaxWait);
        var reasons = await new UntilAllKnow(PollInterval, PollInterval, pause => nodes.Pause(pause, cancellation))
            .RunAsync(() => PollAsync(request), _ => nodes.Now >= deadline).ConfigureAwait(false);
        return reasons.FirstOrDefault();
    }

    /// <exception cref="DynamoUnavailableException">The site did not confirm. The message begins with the order's effect.</exception>
    public async Task DemandAsync(ConfirmOrders request, string effect)
    {
        if (await WhyUnconfirmedAsync(request).ConfigureAwait(false) is { } reason)
            throw new DynamoUnavailableException($"{effect}: {reason}") { MayHaveTakenEffect = true };
    }

    private async Task<string[]> PollAsync(ConfirmOrders request)
    {
        try
        {
            var saved = await nodes.AskLinksAsync<OrdersConfirmed>(contact, request, timeout, cancellation).ConfigureAwait(false);
            return saved.Links.HasOrdersOf(ordered) ? [] : [$"{request.Site} does not know the change"];
        }
        catch (DynamoException e)
        {
            return [e.Message];
        }
    }
}
