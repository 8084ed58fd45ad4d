using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>The cluster that an init has created or found.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Id">Tells it from every other cluster of that name.</param>
/// <param name="IsNew">False: the cluster existed already, and nothing was changed.</param>
public sealed record InitResult(string Name, long Id, bool IsNew);

public sealed partial class DynamoAdmin
{
    private static readonly TimeSpan InitPause = TimeSpan.FromMilliseconds(100);

    // The contact waits up to two seconds for the other nodes, and then syncs.
    private static readonly TimeSpan InitAttempt = TimeSpan.FromSeconds(4);

    /// <summary>
    /// Creates a cluster of the configured founders, and returns once they are all in it. Every founder and seed must run
    /// with an empty store. If the contact has a cluster already, nothing changes.
    /// </summary>
    /// <param name="contact">Any of the nodes.</param>
    /// <param name="timeout">How long to wait for nodes that are still starting.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoBadRequestException">The nodes' settings differ, or a store is a copy.</exception>
    /// <exception cref="DynamoUnavailableException">A founder or a seed did not respond. The call is safe to repeat.</exception>
    public Task<InitResult> InitAsync(NodeAddress contact, TimeSpan timeout, CancellationToken cancellation = default) =>
        InitAsync(contact, new InitRequest(FromCopies: false, AcceptsAbsent: false), timeout, cancellation);

    /// <summary>
    /// Like <see cref="InitAsync(NodeAddress, TimeSpan, CancellationToken)"/>, for stores with the file is-a-copy. Returns once
    /// every member that responds has joined.
    /// </summary>
    /// <param name="contact">Any of the nodes.</param>
    /// <param name="acceptsAbsent">Goes on without the members of the copies that do not run.</param>
    /// <param name="timeout">How long to wait for nodes that are still starting.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoBadRequestException">The copies are of different clusters.</exception>
    /// <exception cref="DynamoUnavailableException">A member is absent, serves under the former id, or has not joined.</exception>
    public Task<InitResult> InitFromCopiesAsync(
        NodeAddress contact, bool acceptsAbsent, TimeSpan timeout, CancellationToken cancellation = default) =>
        InitAsync(contact, new InitRequest(FromCopies: true, acceptsAbsent), timeout, cancellation);

    private async Task<InitResult> InitAsync(NodeAddress contact, InitRequest request, TimeSpan timeout, CancellationToken cancellation)
    {
        var (began, node) = (_nodes.Now, contact);
        while (true)
        {
            var response = await NodeQuestions.MaybeAsync(
                () => _nodes.AskGossiperAsync<IWireMessage>(node, request, InitAttempt, cancellation)).ConfigureAwait(false);
            switch (response)
            {
                case InitDone done:
                    var joins = request.FromCopies
                        ? AwaitCopiesAsync(node, done.IsNew && !request.AcceptsAbsent, timeout, cancellation)
                        : AwaitFoundersAsync(node, timeout, cancellation);
                    await joins.ConfigureAwait(false);
                    return new(done.Cluster, done.Id, done.IsNew);
                case AdminRefused refused: throw new DynamoBadRequestException(refused.Reason);
                case InitRefused { MayPass: false } refused: throw new DynamoBadRequestException(refused.Reason);
                case InitRefused { Leader: { } leader } when node == contact:
                    node = leader;
                    continue;
            }
            if (_nodes.Now - began >= timeout)
                throw response is InitRefused last ? new DynamoUnavailableException(last.Reason) : _nodes.NoAnswer([node], timeout);
            node = contact;
            await _nodes.Pause(InitPause, cancellation).ConfigureAwait(false);
        }
    }

    // The cluster exists whether or not they come, and a member that is down is no fault of a repeated call.
    private async Task AwaitFoundersAsync(NodeAddress leader, TimeSpan timeout, CancellationToken cancellation)
    {
        var directory = await _nodes.DirectoryAsync(leader, timeout, cancellation).ConfigureAwait(false);
        await NodeQuestions.AskReachableAsync(
            directory, member => member.Status == MemberStatus.Up,
            member => _nodes.FormedDirectoryAsync(member.Address, timeout, cancellation)).ConfigureAwait(false);
    }

    // If each member of the ring has responded to the init, none may be silent now.
    private async Task AwaitCopiesAsync(NodeAddress leader, bool haveAllResponded, TimeSpan timeout, CancellationToken cancellation)
    {
        var cluster = await _nodes.DirectoryAsync(leader, timeout, cancellation).ConfigureAwait(false);
        var joins = cluster.State.Present.Select(member => AwaitCopyAsync(
            member, hasResponded: haveAllResponded && member.Status != MemberStatus.Joining, timeout, cancellation));
        await Task.WhenAll(joins).ConfigureAwait(false);
    }

    // A node that waits for a cluster is believed down, so each member is asked.
    private async Task AwaitCopyAsync(Member member, bool hasResponded, TimeSpan timeout, CancellationToken cancellation)
    {
        var began = _nodes.Now;
        while (true)
        {
            var directory = await NodeQuestions.MaybeAsync(
                () => _nodes.DirectoryAsync(member.Address, InitAttempt, cancellation)).ConfigureAwait(false);
            var responds = directory?.Node == member.Id;
            if (responds && ClusterId.Of(directory!.State) is not null) return;
            hasResponded |= responds;
            if (!hasResponded) return;
            if (_nodes.Now - began >= timeout) break;
            await _nodes.Pause(InitPause, cancellation).ConfigureAwait(false);
        }
        var status = await NodeQuestions.MaybeAsync(() => _nodes.StatusAsync(member.Address, InitAttempt, cancellation))
            .ConfigureAwait(false);
        var why = status is null ? null : Readiness.WhyWaiting(NodeStatus.Of(status));
        throw new DynamoUnavailableException(
            $"the cluster exists, but node {member.Id} has not joined it: it {why ?? "does not respond. Start it again"}");
    }
}
