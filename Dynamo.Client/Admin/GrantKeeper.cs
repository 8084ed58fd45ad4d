using Dynamo.Core.Access;
using Dynamo.Core.Commands;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>Reads and changes the grants through one node, and has every reachable member confirm them.</summary>
internal sealed class GrantKeeper(NodeQuestions nodes, NodeAddress contact, TimeSpan timeout, CancellationToken cancellation)
{
    private const int MaxReads = 10;

    private readonly StateSpread _spread = new(nodes, contact, timeout, cancellation);

    public static string? WhyUnreadable(ClusterDirectory directory) =>
        directory.IsWhole ? null : "the grants cannot be read, because the cluster's state is too large for one message";

    public async Task<GrantReport> ReadAsync()
    {
        var here = await SpreadAsync().ConfigureAwait(false);
        for (var reads = 1; ; reads++)
        {
            var report = await ReportAsync(here, change: null).ConfigureAwait(false);
            if (reads == MaxReads || !report.Unreached.Except(_spread.Unreached).Any()) return report;
            // A node that does not confirm these grants may have newer ones, from a concurrent command.
            var later = await SpreadAsync().ConfigureAwait(false);
            if (HaveSameGrants(later.State, here.State)) return report;
            here = later;
        }
    }

    /// <param name="choose">Gets the newest grants that a reachable node has.</param>
    public Task<GrantReport> ChangeAsync(Func<IEnumerable<Grant>, GrantChange> choose) => CommandSteps.RunAsync(async steps =>
    {
        var here = await SpreadAsync().ConfigureAwait(false);
        var change = choose(GrantEntries.All(EntriesOf(here)));
        if (change.WhyInvalid() is { } reason) throw new DynamoBadRequestException(reason);
        await SendAsync(change).ConfigureAwait(false);
        steps.Done($"{change} at {here.Node}");
        here = await SpreadAsync().ConfigureAwait(false);
        DemandHolds(change, EntriesOf(here));
        return await ReportAsync(here, change).ConfigureAwait(false);
    });

    private static void DemandHolds(GrantChange change, TaggedEntries entries)
    {
        if (change.HoldsIn(entries)) return;
        throw new DynamoUnavailableException("a concurrent command or a crash has undone the change: see 'dynamo admin grants'");
    }

    private static TaggedEntries EntriesOf(ClusterDirectory directory) =>
        WhyUnreadable(directory) is { } reason ? throw new DynamoUnavailableException(reason) : directory.State.Entries;

    private async Task<ClusterDirectory> SpreadAsync()
    {
        // A confined client's directory hides the grants, so its role must be refused before it is believed.
        await nodes.StatusAsync(contact, timeout, cancellation).ConfigureAwait(false);
        return await _spread.UntilAsync(HaveSameGrants, timeout).ConfigureAwait(false);
    }

    private static bool HaveSameGrants(ClusterState a, ClusterState b) =>
        GrantEntries.HashOf(a.Entries) == GrantEntries.HashOf(b.Entries);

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
        var entries = EntriesOf(here);
        var hash = GrantEntries.HashOf(entries);
        if (hash == 0) return new(entries, _spread.Unreached, []);
        // A node enforces the grants of every state that it saves.
        var unsaved = change is null ? [] : await UnsavedAsync(here, change).ConfigureAwait(false);
        var query = new EnforcementQuery();
        var responses = await NodeQuestions.AskReachableAsync(
            here, member => !_spread.Unreached.Contains(member.Id) && !unsaved.Contains(member.Id),
            member => nodes.AskGossiperAsync<Enforcement>(member.Address, query, timeout, cancellation)).ConfigureAwait(false);
        var unconfirmed = change is not null ? unsaved : responses.Keys.Where(node => responses[node]?.Hash != hash);
        var warnings = from response in responses
                       from text in response.Value?.Warnings ?? []
                       group response.Key by text into same
                       select $"{NodeNames.Some([.. same])}: {same.Key}";
        var slips = GrantSlips.OfChange(change is { IsRestore: false } ? change.Grants : [], entries);
        var unreached = _spread.Unreached.Union(unconfirmed).Union(BucketPatcher.StillWriting(here.State));
        return new(entries, [.. unreached.Order()], [.. slips, .. warnings]);
    }

    private async Task<NodeId[]> UnsavedAsync(ClusterDirectory here, GrantChange change)
    {
        var saved = await _spread.SaveAsync(here, SavedChange.OfGrants(here.State)).ConfigureAwait(false);
        foreach (var state in saved.Received) DemandHolds(change, state.Entries);
        return saved.Skipped;
    }
}
