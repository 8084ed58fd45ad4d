using Dynamo.Core.Access;
using Dynamo.Core.Errors;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>Reads and changes the grants through one node, and has every reachable member confirm them.</summary>
internal sealed class GrantKeeper(NodeQuestions nodes, NodeAddress contact, TimeSpan timeout, CancellationToken cancellation)
{
    private readonly StateSpread _spread = new(nodes, contact, timeout, cancellation);

    public static string? WhyUnreadable(ClusterDirectory directory) =>
        directory.IsWhole || directory.State.Level < FeatureLevel.V090
        ? null : "the grants cannot be read, because the cluster's state is too large for one message";

    public async Task<GrantReport> ReadAsync() =>
        await ReportAsync(await SpreadAsync().ConfigureAwait(false), change: null).ConfigureAwait(false);

    /// <param name="choose">Gets the newest grants that a reachable node has.</param>
    public Task<GrantReport> ChangeAsync(Func<IEnumerable<Grant>, GrantChange> choose) => CommandSteps.RunAsync(async steps =>
    {
        var here = await SpreadAsync().ConfigureAwait(false);
        var change = choose(GrantEntries.All(EntriesOf(here)));
        if (change.WhyInvalid(here.State.Level) is { } reason)
        {
            throw DynamoBadRequestException.Of(
                new(reason, Code: here.State.Level < FeatureLevel.V090 ? FailureCodes.Unsupported : FailureCodes.BadRequest));
        }
        await SendAsync(change).ConfigureAwait(false);
        steps.Done($"{change} at {here.Node}");
        here = await SpreadAsync().ConfigureAwait(false);
        return change.HoldsIn(EntriesOf(here)) ? await ReportAsync(here, change).ConfigureAwait(false)
            : throw new DynamoUnavailableException(
                "a concurrent command or a crash has undone the change: see 'dynamo admin grants'");
    });

    private static TaggedEntries EntriesOf(ClusterDirectory directory) =>
        WhyUnreadable(directory) is { } reason ? throw new DynamoUnavailableException(reason) : directory.State.Entries;

    private async Task<ClusterDirectory> SpreadAsync()
    {
        // A confined client's directory hides the grants, so its role must be refused before it is believed.
        await nodes.StatusAsync(contact, timeout, cancellation).ConfigureAwait(false);
        return await _spread.UntilAsync((a, b) => GrantEntries.HashOf(a.Entries) == GrantEntries.HashOf(b.Entries), timeout)
            .ConfigureAwait(false);
    }

    private async Task SendAsync(GrantChange change)
    {
        try
        {
            await nodes.AskGossiperAsync<Acknowledged>(contact, new ChangeGrants(change), timeout, cancellation)
                .ConfigureAwait(false);
        }
        catch (DynamoUnavailableException e)
        {
            throw new DynamoUnavailableException($"{e.Message}; '{change}' may still take effect")
            {
                MayHaveTakenEffect = true,
                IsTimeout = true,
            };
        }
    }

    private async Task<GrantReport> ReportAsync(ClusterDirectory here, GrantChange? change)
    {
        var (entries, saves) = (EntriesOf(here), change is not null);
        if (GrantEntries.HashOf(entries) is not (not 0 and var hash)) return new(entries, _spread.Unreached, []);
        var responses = await NodeQuestions.AskReachableAsync(
            here, member => !_spread.Unreached.Contains(member.Id),
            member => nodes.AskGossiperAsync<Enforcement>(member.Address, new EnforcementQuery(saves), timeout, cancellation))
            .ConfigureAwait(false);
        var warnings = from response in responses
                       from text in response.Value?.Warnings ?? []
                       group response.Key by text into same
                       select $"{NodeNames.Some([.. same])}: {same.Key}";
        var unconfirmed = responses.Keys.Where(node => responses[node]?.Hash != hash)
            .Union(BucketPatcher.StillWriting(here.State));
        if (saves) StateSpread.RequireOneSave(responses.Keys, unconfirmed);
        var slips = GrantSlips.OfChange(change is { IsRestore: false } ? change.Grants : [], entries);
        return new(entries, [.. _spread.Unreached.Union(unconfirmed).Order()], [.. slips, .. warnings]);
    }
}
