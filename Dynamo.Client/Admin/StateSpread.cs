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

    /// <summary>The states that are compared include the links, which the directory of an older node lacks.</summary>
    public bool ReadsLinks { get; init; }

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
            here = await nodes.RingDirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
            here = here with { State = await CompleteAsync(here, timeout).ConfigureAwait(false) };
            _silent.UnionWith(here.Unreachable.Concat(here.State.UnmetOwners));
            var states = await NodeQuestions.AskReachableAsync(
                here, member => member.Id != here.Node && !_silent.Contains(member.Id),
                member => StateOfAsync(member, DirectoryRequest.Whole)).ConfigureAwait(false);
            _silent.UnionWith(states.Skipped);
            var differing = states.Keys.Where(node => states[node] is { } state && !agree(state, here.State)).ToArray();
            Unreached = [.. _silent.Where(node => !here.State.IsGone(node)).Union(differing).Order()];
            return [.. differing.Select(node => here.State.Members[node].Address)];
        }
    }

    /// <summary>Waits until the members that agree have saved their state, so that no crash undoes the change.</summary>
    /// <param name="here">The result of <see cref="UntilAsync"/>.</param>
    /// <param name="agree">As for <see cref="UntilAsync"/>.</param>
    /// <returns>The members that have not confirmed that.</returns>
    /// <inheritdoc cref="RequireOneSave" path="/exception"/>
    public async Task<NodeId[]> SaveAsync(ClusterDirectory here, Func<ClusterState, ClusterState, bool> agree)
    {
        if (here.State.Level < FeatureLevel.V0100) return [];
        var saved = await NodeQuestions.AskReachableAsync(here, member => !Unreached.Contains(member.Id), SavedStateOfAsync)
            .ConfigureAwait(false);
        NodeId[] unsaved = [.. saved.Keys.Where(node => saved[node] is not { } state || !agree(state, here.State)).Order()];
        RequireOneSave(saved.Keys, unsaved);
        return unsaved;
    }

    /// <summary>One saved copy suffices, because gossip brings the change to the nodes that lack it.</summary>
    /// <exception cref="DynamoUnavailableException">None of the asked nodes has confirmed its save.</exception>
    public static void RequireOneSave(IEnumerable<NodeId> asked, IEnumerable<NodeId> unconfirmed)
    {
        if (asked.Except(unconfirmed).Any()) return;
        throw new DynamoUnavailableException("no node has confirmed that it has saved the change, so a crash may undo it")
        {
            MayHaveTakenEffect = true,
        };
    }

    private async Task<ClusterState> SavedStateOfAsync(Member member)
    {
        try
        {
            return await StateOfAsync(member, new SavedDirectoryRequest()).ConfigureAwait(false);
        }
        catch (DynamoBadRequestException refusal)
        {
            throw new DynamoUnavailableException(refusal.Message);
        }
    }

    private async Task<ClusterState> StateOfAsync(Member member, IWireMessage request)
    {
        var its = await nodes.AskGossiperAsync<ClusterDirectory>(member.Address, request, _memberTimeout, cancellation)
            .ConfigureAwait(false);
        if (its.Node != member.Id) throw new DynamoUnavailableException($"{its.Node} has the address of {member.Id}");
        return await CompleteAsync(its, _memberTimeout).ConfigureAwait(false);
    }

    private async Task<ClusterState> CompleteAsync(ClusterDirectory directory, TimeSpan limit) => !ReadsLinks ? directory.State
        : directory.State with { Links = await nodes.LinksAsync(directory, limit, cancellation).ConfigureAwait(false) };
}
