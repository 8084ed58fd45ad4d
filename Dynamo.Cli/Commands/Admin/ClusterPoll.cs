using System.Diagnostics;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>The loop of a `--wait`. It outlasts timeouts, and turns to other members if its contacts stall or leave.</summary>
/// <param name="known">The cluster as last seen, if it has been.</param>
internal sealed class ClusterPoll(AdminCall call, ClusterInfo? known = null)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    // A request to a node that does not listen yet is lost, and must not use up a long --timeout.
    private static readonly TimeSpan Attempt = TimeSpan.FromSeconds(5);

    private ClusterInfo? _known = known;

    /// <param name="needsFirstResponse">Fails at once if no contact responds to the first attempt.</param>
    /// <returns>The first result that is final, or the last one at the limit.</returns>
    /// <exception cref="DynamoUnavailableException">No node responded to the last attempt.</exception>
    public async Task<T> UntilAsync<T>(
        Func<NodeAddress, ClusterInfo, Task<T>> ask, Func<T, bool> isFinal, TimeSpan limit, bool needsFirstResponse = false)
    {
        for (var (clock, hasWarned) = (Stopwatch.StartNew(), false); ; await Task.Delay(Interval, call.Cancellation))
        {
            try
            {
                (var contact, _known) = await FindAsync(_known is null && !needsFirstResponse ? Attempt : null);
                var result = await ask(contact, _known);
                if (isFinal(result) || clock.Elapsed >= limit) return result;
                hasWarned = false;
            }
            catch (Exception e) when (IsTransient(e) && clock.Elapsed < limit && (_known is not null || !needsFirstResponse))
            {
                if (!hasWarned && !call.IsJson) Console.Error.WriteLine(TerminalText.Line($"dynamo: still waiting: {e.Message}"));
                hasWarned = true;
            }
        }
    }

    // A contact's name may not resolve while its pod restarts.
    private static bool IsTransient(Exception e) => e is DynamoUnavailableException or FailedException;

    private async Task<(NodeAddress Contact, ClusterInfo Cluster)> FindAsync(TimeSpan? attempt)
    {
        try
        {
            return await call.FindAsync(attempt);
        }
        catch (Exception e) when (IsTransient(e) && _known?.Present.Select(m => m.Address).ToArray() is [_, ..] members)
        {
            return await Contacts.FindAsync(members, call.Admin, call.Timeout, call.Cancellation);
        }
    }
}
