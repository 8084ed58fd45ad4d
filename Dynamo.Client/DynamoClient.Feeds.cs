using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Dynamo.Client.Proxy;
using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client;

public sealed partial class DynamoClient
{
    private readonly ConcurrentDictionary<NodeId, FeedReadGate> _feedGates = [];

    /// <summary>
    /// Follows the changes of a bucket that has a feed. A consumer that starts at the beginning and applies the pages in
    /// order becomes equal to the bucket, or gets <see cref="DynamoCursorExpiredException"/>. A change may arrive twice,
    /// and a state that was soon replaced may be skipped.
    /// </summary>
    /// <param name="watch">The bucket, and where to start.</param>
    /// <param name="settings">Only the timeout applies: the feed fails once a majority has been missing for so long.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    /// <remarks>Cursors belong to one cluster, so a client with failover sites follows its first site.</remarks>
    /// <exception cref="DynamoBadRequestException">The bucket has no feed, or the cursor is damaged or foreign.</exception>
    /// <exception cref="DynamoCursorExpiredException">Start again at the beginning.</exception>
    /// <exception cref="DynamoQuorumException">A partition has no majority. Resume later, from the last cursor.</exception>
    /// <exception cref="DynamoUnavailableException">No node responds. Resume later, from the last cursor.</exception>
    public async IAsyncEnumerable<FeedPage> WatchAsync(
        DynamoWatch watch, RequestSettings? settings = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(watch);
        ArgumentNullException.ThrowIfNull(watch.Bucket);
        ArgumentNullException.ThrowIfNull(watch.From);
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var timeout = TimeoutOf(settings ?? RequestSettings.Default);
        // A poll can outlive the enumeration.
        watch = watch with { Prefix = watch.Prefix.ToArray() };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _closing.Token);
        var members = MembersOf(watch.InSite, stop.Token, settings?.Library.Party);
        var pages = new FeedConsumer(watch, members, timeout).RunAsync().GetAsyncEnumerator(CancellationToken.None);
        try
        {
            while (await MoveNextAsync().ConfigureAwait(false)) yield return pages.Current;
        }
        finally
        {
            // Ends the polls that still wait, on this thread.
#pragma warning disable CA1849, MA0042
            stop.Cancel();
#pragma warning restore CA1849, MA0042
            await pages.DisposeAsync().ConfigureAwait(false);
        }

        async Task<bool> MoveNextAsync()
        {
            try
            {
                stop.Token.ThrowIfCancellationRequested();
                return await pages.MoveNextAsync().ConfigureAwait(false);
            }
            catch (OperationCanceledException e)
            {
                cancellation.ThrowIfCancellationRequested();
                throw new ObjectDisposedException("the client was disposed while it followed a feed", e);
            }
        }
    }

    /// <summary>The site whose feeds the client follows.</summary>
    internal ValueTask<ClusterDirectory> FirstSiteAsync(CancellationToken cancellation) => DirectoryAsync(null, cancellation);

    /// <param name="site">Null: the first site.</param>
    /// <param name="cancellation">Cancels the wait for the first directory.</param>
    internal async ValueTask<ClusterDirectory> DirectoryAsync(SiteConnection? site, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        site ??= _firstSite;
        if (site.Directory is null) await MembersOf(site, cancellation).ConnectAsync(Timeout).ConfigureAwait(false);
        return site.Directory!;
    }

    /// <summary>A node passes its own state to a client in its process, which would otherwise learn it at the next refresh.</summary>
    internal void Offer(ClusterDirectory directory) => _firstSite.Offer(directory);

    /// <summary>
    /// Offers a directory, and waits until the client has it or another new one, for one attempt's time at most.
    /// </summary>
    internal async Task AdoptAsync(ClusterDirectory directory, CancellationToken cancellation)
    {
        var (former, deadline) = (KnownDirectory, Now + _options.AttemptTimeout);
        Offer(directory);
        while (ReferenceEquals(KnownDirectory, former) && Now < deadline)
            await PauseAsync(ConnectionPoll, cancellation).ConfigureAwait(false);
    }

    /// <summary>The site that gets this client's requests now.</summary>
    /// <exception cref="DynamoUnavailableException">No site has responded.</exception>
    internal async ValueTask<SiteConnection> CurrentSiteAsync(CancellationToken cancellation) =>
        Site ?? await AwaitSiteAsync(Now + Timeout, cancellation).ConfigureAwait(false)
        ?? throw NoAnswer(_options.AllContacts(), Timeout);

    /// <summary>Asks a node of a site for its state. The client's own copy may be one refresh interval old.</summary>
    /// <param name="site">Null: the first site.</param>
    /// <param name="first">The node to ask first.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoUnavailableException">No node has responded.</exception>
    internal async Task<ClusterState> LatestStateAsync(SiteConnection? site, NodeId? first, CancellationToken cancellation)
    {
        var (known, deadline) = (await DirectoryAsync(site, cancellation).ConfigureAwait(false), Now + Timeout);
        var members = known.State.Present
            .OrderBy(member => member.Id != first)
            .ThenBy(member => known.Unreachable.Contains(member.Id))
            .ThenBy(member => !_options.Contacts.Contains(member.Address));
        foreach (var member in members.TakeWhile(_ => Now < deadline))
        {
            var response = await _system.AskFromOutside<IWireMessage>(
                NodePaths.GossiperAt(_system, member.Address), new DirectoryRequest(known.StateHash),
                _options.AttemptTimeout, cancellation).OrNullOnTimeout().ConfigureAwait(false);
            var directory = response as ClusterDirectory ?? known;
            if (response is null || directory.ClusterName != known.ClusterName) continue;
            var state = directory.State;
            // Commands do not wait for a node that has left, so its state may lack their changes.
            if (!state.Ring.To.IsNone && !state.IsGone(member.Id)) return state;
        }
        throw known.State.Ring.To.IsNone ? Admin.NodeQuestions.NotFormed(known) : NoAnswer(_options.Contacts, Timeout);
    }

    /// <summary>
    /// Reads keys of one bucket as the feed reads its events. A majority of primaries holds each result, so every later
    /// event of the key shows that state or a newer one.
    /// </summary>
    /// <exception cref="DynamoException">No primary of some key could read it.</exception>
    internal async Task<List<GetResult>> ReadSettledAsync(
        SiteConnection? site, IReadOnlyList<DynamoKey> keys, CancellationToken cancellation, object? party = null)
    {
        var (members, results) = (MembersOf(site, cancellation, party), new List<GetResult>(keys.Count));
        await members.ConnectAsync(Timeout).ConfigureAwait(false);
        while (results.Count < keys.Count)
        {
            var states = await members.ReadAnywhereAsync(
                [.. keys.Skip(results.Count).Take(FeedRead.MaxKeys).Select(Stored)], Timeout).ConfigureAwait(false);
            results.AddRange(states.States.Select(state => ResultForm.Get.Of(state.Got)));
        }
        return results;
    }

    /// <returns>The slices that have all earlier writes; none: the member has none, is behind, or has not responded.</returns>
    internal async Task<SliceSet> CatchUpSlicesAsync(Member member, SlicesCatchUp request, CancellationToken cancellation)
    {
        var response = await _system.AskFromOutside<IWireMessage>(
            NodePaths.Of(_system, member.Id, member.Address, NodePaths.Indexes), request,
            SlicesCatchUp.MaxWait + _options.AttemptTimeout, cancellation).OrNullOnTimeout().ConfigureAwait(false);
        return (response as SlicesCaughtUp)?.Slices ?? default;
    }

    private FeedMembers MembersOf(SiteConnection? site, CancellationToken stop, object? party = null)
    {
        site ??= _firstSite;
        // Only a running proxy refreshes the directory.
        RestartIfTerminated(site);
        return new(_system, site, _options, _feedGates, stop) { Party = party };
    }
}
