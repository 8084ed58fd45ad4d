using Dynamo.Client.Timing;
using Dynamo.Core.Commands;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>Ends a command by waiting until its <see cref="SavedChange"/> is done.</summary>
/// <remarks>The directory is that of the node that took the change.</remarks>
internal sealed class SaveConfirmation(
    NodeQuestions nodes, ClusterDirectory here, SavedChange change, TimeSpan timeout, CancellationToken cancellation)
{
    // The contact's own save nearly always suffices, and spares the other nodes a synced write.
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private readonly TimeSpan _began = nodes.Now;

    /// <summary>The change concerns links, which a directory that is too large for one message lacks.</summary>
    public bool ReadsLinks { get; init; }

    /// <summary>The failure of a command whose change no node has saved.</summary>
    public static DynamoUnavailableException Unsaved() =>
        new("no node has confirmed that it has saved the change, so a crash may undo it") { MayHaveTakenEffect = true };

    /// <summary>Returns as soon as the change is done, so that one stalled disk does not hold up the command.</summary>
    /// <exception cref="DynamoUnavailableException">The change was not saved in time.</exception>
    public Task UntilDoneAsync() => RunAsync(skipped: [], HeadStart, grace: TimeSpan.Zero);

    /// <summary>Also gives the other reachable members time to save, for commands that name the members that have not.</summary>
    /// <param name="skipped">Members that are not asked.</param>
    /// <param name="grace">Counts from the start.</param>
    /// <returns>The saved state of each member that was asked; null: it has not confirmed the change.</returns>
    /// <inheritdoc cref="UntilDoneAsync" path="/exception"/>
    public Task<MemberResponses<ClusterState>> UntilAllHaveSavedAsync(IReadOnlyList<NodeId> skipped, TimeSpan grace) =>
        RunAsync(skipped, headStart: TimeSpan.Zero, grace);

    private async Task<MemberResponses<ClusterState>> RunAsync(IReadOnlyList<NodeId> skipped, TimeSpan headStart, TimeSpan grace)
    {
        var saved = new MemberResponses<ClusterState>();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var members = here.State.Present.Where(member => !here.Unreachable.Contains(member.Id) && !skipped.Contains(member.Id));
        var saves = members.ToDictionary(
            member => member.Id, member => SavedStateAsync(member, member.Id == here.Node ? TimeSpan.Zero : headStart, stop.Token));
        var graceOver = grace > TimeSpan.Zero ? nodes.Pause(grace, stop.Token) : Task.CompletedTask;
        List<Task<ClusterState?>> pending = [.. saves.Values];
        List<ClusterState> states = [];
        while (pending.Count > 0 && !change.IsDone(states))
        {
            var ended = await Task.WhenAny(pending).ConfigureAwait(false);
            pending.Remove(ended);
            if (await ended.ConfigureAwait(false) is { } state) states.Add(state);
        }
        await Task.WhenAny(Task.WhenAll(pending), graceOver).ConfigureAwait(false);
        foreach (var (node, save) in saves) saved[node] = save.IsCompletedSuccessfully ? await save.ConfigureAwait(false) : null;
        stop.CancelInline();
        cancellation.ThrowIfCancellationRequested();
        return change.IsDone(saved.Received) ? saved : throw Unsaved();
    }

    /// <returns>Null: the member does not respond, cannot save, or has not heard of the change in time.</returns>
    private async Task<ClusterState?> SavedStateAsync(Member member, TimeSpan delay, CancellationToken stop)
    {
        try
        {
            if (delay > TimeSpan.Zero) await nodes.Pause(delay, stop).ConfigureAwait(false);
            for (; ; await nodes.Pause(PollInterval, stop).ConfigureAwait(false))
            {
                var state = await nodes.StateOfAsync(member, new SavedDirectoryRequest(), ReadsLinks, timeout, stop).ConfigureAwait(false);
                if (change.IsIn(state)) return state;
                if (nodes.Now - _began >= timeout) return null;
                if (member.Id != here.Node) nodes.Introduce(here.State.Members[here.Node].Address, member.Address);
            }
        }
        catch (Exception e) when (e is DynamoException or OperationCanceledException)
        {
            return null;
        }
    }
}
