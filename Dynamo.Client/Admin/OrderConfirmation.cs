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

    // The contact asks the other site's nodes in turn. A slower poll has met one that is down, and cannot name it.
    private static readonly TimeSpan PromptPoll = TimeSpan.FromSeconds(1);

    /// <returns>Null: the site has confirmed the order.</returns>
    public async Task<string?> WhyUnconfirmedAsync(ConfirmOrders request)
    {
        var deadline = nodes.Now + (timeout < MaxWait ? timeout : MaxWait);
        string? promptReason = null;
        var reasons = await new UntilAllKnow(PollInterval, PollInterval, pause => nodes.Pause(pause, cancellation))
            .RunAsync(TimedPollAsync, _ => nodes.Now >= deadline).ConfigureAwait(false);
        return reasons.FirstOrDefault() is { } lastReason ? promptReason ?? lastReason : null;

        async Task<string[]> TimedPollAsync()
        {
            var began = nodes.Now;
            var found = await PollAsync(request).ConfigureAwait(false);
            if (nodes.Now - began < PromptPoll) promptReason = found.FirstOrDefault();
            return found;
        }
    }

    /// <exception cref="DynamoUnavailableException">The site did not confirm. The message begins with the order's effect.</exception>
    public async Task DemandAsync(ConfirmOrders request, string effect)
    {
        if (await WhyUnconfirmedAsync(request).ConfigureAwait(false) is { } reason)
            throw new DynamoUnavailableException($"{effect}: {reason}") { MayHaveTakenEffect = true };
    }

    /// <inheritdoc cref="DemandAsync"/>
    public Task DemandAllAsync(string site, string effect) => DemandAsync(
        new(site, NeedsAll: true),
        $"{effect}, but a node of {site} may still take writes without knowing that, so run the command again when all are up");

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
