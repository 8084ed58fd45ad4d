using Dynamo.Core.Buckets;
using Dynamo.Core.Commands;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>Sends one bucket's patch to a node, and waits until every reachable member has saved the result.</summary>
internal sealed class BucketPatcher(NodeQuestions nodes, NodeAddress contact, TimeSpan timeout, CancellationToken cancellation)
{
    private const int MaxAttempts = 5;

    /// <summary>False: a list of sites succeeds although a node of a site that it leaves out has not saved it.</summary>
    public bool NeedsExcludedSites { get; init; } = true;

    /// <summary>If a change is given, it computes the patch's options from the newest ones.</summary>
    public Task<ChangedBucket> RunAsync(BucketPatch patch, Func<BucketOptions, BucketOptions>? change) =>
        CommandSteps.RunAsync(async steps =>
        {
            var spread = new StateSpread(nodes, contact, timeout, cancellation) { ReadsLinks = patch.Sites is not null };
            var here = await spread.UntilAsync(Agree, timeout).ConfigureAwait(false);
            var formerLinks = here.State.Links;
            for (var attempt = 0; ; attempt++, here = await spread.UntilAsync(Agree, timeout).ConfigureAwait(false))
            {
                var bucket = new ChangedBucket(here, patch.Bucket, []);
                var next = change is null ? patch
                    : patch.With(change(bucket.Options), bucket.Options) with { IfVersion = bucket.Version };
                if (attempt > 0 && Holds(next, bucket))
                {
                    if (patch.Sites is not null) await ConfirmExclusionAsync(here, formerLinks, patch.Bucket).ConfigureAwait(false);
                    var saved = await spread.SaveAsync(here, SavedChange.OfBucket(here.State, patch.Bucket, patch.Sites is not null))
                        .ConfigureAwait(false);
                    var savers = here.State.Present.Select(member => member.Id).Except(spread.Unreached).Except(saved.Skipped);
                    if (Protection.WhyUnconfirmed(here.State, patch, savers) is { } doubt)
                        throw new DynamoUnavailableException(doubt) { MayHaveTakenEffect = true };
                    return new ChangedBucket(here, patch.Bucket, [.. spread.Unreached, .. saved.Skipped, .. StillWriting(here.State)]);
                }
                if (attempt == MaxAttempts)
                    throw new DynamoUnavailableException($"other commands keep changing the options of bucket {patch.Bucket}: try again");
                await SendAsync(here, next, steps).ConfigureAwait(false);
            }

            bool Agree(ClusterState one, ClusterState other) => SettingsIn(one) == SettingsIn(other);

            (BucketState, long?, string) SettingsIn(ClusterState state)
            {
                var scope = patch.Sites is null ? null : state.Links.Scopes.GetValueOrDefault(patch.Bucket);
                return (state.BucketTable[patch.Bucket] with { Move = null }, scope?.Version, string.Join(' ', scope?.Items ?? []));
            }
        });

    /// <exception cref="DynamoBadRequestException">The cluster would refuse the patch.</exception>
    public Task ValidateAsync(ClusterDirectory here, BucketPatch patch) =>
        AskAsync(here, OrderFor(here, patch) with { IsDryRun = true });

    // A concurrent change at another node may have won the merge.
    private static bool Holds(BucketPatch patch, ChangedBucket bucket) =>
        (!patch.SetsFields || (bucket.Version > 0 && patch.Over(bucket.Options) == bucket.Options))
        && (patch.Index is not var (name, text) || bucket.State.BucketTable[patch.Bucket].Registers[name].Value == text)
        && BucketOption.Registers.All(option =>
            patch[option] is not { } value || value == (option.Get(bucket.State, patch.Bucket) ?? 0));

    private static PatchBucket OrderFor(ClusterDirectory here, BucketPatch patch)
    {
        var options = patch.SetsFields ? patch.Over(here.State.OptionsOf(patch.Bucket, here.Defaults)) : null;
        // The wire has no negative numbers.
        if (options?.WhyNot(patch.Bucket) is { } reason) throw new DynamoBadRequestException(reason);
        return new(patch);
    }

    // A removed node may still run, unaware of its removal, and coordinate writes under the former options.
    public static IEnumerable<NodeId> StillWriting(ClusterState state) =>
        state.Members.Values.Where(m => m.Status == MemberStatus.Removed && !state.IsFenced(m)).Select(m => m.Id);

    // A site that is left out takes the bucket's writes until all its nodes know.
    private async Task ConfirmExclusionAsync(ClusterDirectory here, LinkState formerLinks, string bucket)
    {
        var confirmation = new OrderConfirmation(nodes, contact, here.State.Links, timeout, cancellation);
        foreach (var site in OrderRules.MustAllSaveList(formerLinks, here.State.Links, here.ClusterName, bucket))
        {
            if (NeedsExcludedSites)
                await confirmation.DemandAllAsync(site, $"bucket {bucket} stays out of {site}").ConfigureAwait(false);
            else await confirmation.WhyUnconfirmedAsync(new(site, NeedsAll: true)).ConfigureAwait(false);
        }
    }

    private async Task SendAsync(ClusterDirectory here, BucketPatch patch, CommandSteps steps)
    {
        var order = OrderFor(here, patch);
        // The contact refuses what it knows as protected, and logs that.
        if (Protection.WhyNot(here.State, patch, here.Defaults) is null)
            await new ProtectionCheck(nodes, timeout, cancellation).RequireAllowedAsync(here, patch).ConfigureAwait(false);
        if (order.WasTried(await AskAsync(here, order).ConfigureAwait(false))) steps.Done($"{patch}");
    }

    private async Task<IWireMessage> AskAsync(ClusterDirectory here, PatchBucket order)
    {
        try
        {
            return order.Patch.Sites is null
                ? await nodes.AskGossiperAsync<BucketSet>(contact, order, timeout, cancellation).ConfigureAwait(false)
                : await nodes.AskLinksAsync(contact, order, timeout, cancellation).ConfigureAwait(false);
        }
        catch (DynamoUnavailableException e) when (e.IsTimeout)
        {
            var cause = await SilentSitesAsync(here, order.Patch).ConfigureAwait(false) ?? e.Message;
            throw new DynamoUnavailableException(order.IsDryRun ? cause : $"{cause}; {order.Patch} may still take effect")
            {
                MayHaveTakenEffect = !order.IsDryRun,
                IsTimeout = true,
            };
        }
    }

    /// <summary>Explains a timeout by the sites that a patch leaves out, which the contact must ask first.</summary>
    /// <returns>Null: the patch leaves out no site, or the contact itself does not respond.</returns>
    private async Task<string?> SilentSitesAsync(ClusterDirectory here, BucketPatch patch)
    {
        if (patch.Sites is not [_, ..] kept) return null;
        string[] asked = [.. here.State.Links.PeersOf(here.ClusterName, patch.Bucket).Except(kept)];
        if (asked.Length == 0) return null;
        var report = await NodeQuestions.MaybeAsync(
            () => nodes.AskLinksAsync(contact, new LinkReportRequest(false), timeout, cancellation)).ConfigureAwait(false);
        if (report is null) return null;
        string[] failing = [.. asked.Intersect(report.Links.Where(link => link.Failure != "").Select(link => link.Peer))];
        var suspects = string.Join(" or ", failing.Length > 0 ? failing : asked);
        return $"the linked data centre {suspects} did not confirm to node {here.Node} within "
            + $"{timeout.TotalSeconds:0.###}s that it has no keys of bucket {patch.Bucket}";
    }
}
