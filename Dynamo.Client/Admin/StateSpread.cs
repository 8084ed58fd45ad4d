using Dynamo.Core.Commands;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>Makes the members gossip with a contact until they agree with it on a part of the cluster state.</summary>
internal sealed class StateSpread(NodeQuestions nodes, NodeAddress contact, TimeSpan timeout, CancellationToken cancellation)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(200);

    // A member that has just died must not hold up a caller with a generous timeout.
    private readonly TimeSpan _memberTimeout = TimeSpan.FromSeconds(Math.Min(timeout.TotalSeconds, 5));

    // Not asked again, so that a dead node costs one timeout.
    private readonly HashSet<NodeId> _silent = [];

    /// <summary>The states that are compared include the links, which a very large directory lacks.</summary>
    public bool ReadsLinks { get; init; }

    /// <summary>The ring is compared, which even a founder that has met too few others may change.</summary>
    public bool IsOfRing { get; init; }

    /// <summary>The members that did not respond or did not agree.</summary>
    public IReadOnlyList<NodeId> Unreached { get; private set; } = [];

    /// <summary>Every member that responded agrees.</summary>
    public bool IsAgreed => _silent.IsSupersetOf(Unreached);

    /// <returns>The contact's directory, once all agree or the pauses have added up to the limit.</returns>
    public async Task<ClusterDirectory> UntilAsync(Func<ClusterState, ClusterState, bool> agree, TimeSpan limit)
    {
        ClusterDirectory? here = null;
        await new UntilAllKnow(FirstPause, MaxPause, pause => nodes.Pause(pause, cancellation))
            .RunAsync(DifferingAsync, paused => paused >= limit, address => nodes.Introduce(contact, address)).ConfigureAwait(false);
        return here!;

        async Task<NodeAddress[]> DifferingAsync()
        {
            here = await nodes.FormedDirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
            if (ReadsLinks)
            {
                var links = await nodes.LinksAsync(here, timeout, cancellation).ConfigureAwait(false);
                here = here with { State = here.State with { Links = links } };
            }
            _silent.UnionWith(here.Unreachable.Concat(here.State.UnmetOwners));
            var states = await NodeQuestions.AskReachableAsync(
                here, member => member.Id != here.Node && !_silent.Contains(member.Id),
                member => nodes.StateOfAsync(member, DirectoryRequest.Whole, ReadsLinks, _memberTimeout, cancellation))
                .ConfigureAwait(false);
            _silent.UnionWith(states.Skipped);
            var differing = states.Keys.Where(node => states[node] is { } state && !agree(state, here.State)).ToArray();
            Unreached = [.. _silent.Where(node => !here.State.IsGone(node)).Union(differing).Order()];
            return [.. differing.Select(node => here.State.Members[node].Address)];
        }
    }

    /// <summary>Waits until the change is done, and briefly for the saves of the other members that agree.</summary>
    /// <remarks>The directory is the result of <see cref="UntilAsync"/>.</remarks>
    /// <inheritdoc cref="SaveConfirmation.UntilAllHaveSavedAsync" path="/returns"/>
    /// <inheritdoc cref="SaveConfirmation.UntilDoneAsync" path="/exception"/>
    public Task<MemberResponses<ClusterState>> SaveAsync(ClusterDirectory here, SavedChange change) =>
        new SaveConfirmation(nodes, here, change, timeout, cancellation) { ReadsLinks = ReadsLinks }
            .UntilAllHaveSavedAsync(Unreached, _memberTimeout);
}
