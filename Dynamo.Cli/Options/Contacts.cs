using System.Net;
using System.Net.Sockets;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Remoting;

namespace Dynamo.Cli.Options;

/// <summary>Finds a contact that answers, by the address that it has for itself.</summary>
internal static class Contacts
{
    public const string Variable = "DYNAMO_CONTACT";

    // How long the first contact is awaited once the cluster is known.
    private static readonly TimeSpan FirstLimit = TimeSpan.FromMilliseconds(250);

    // How long the others are awaited until then, as by a client's attempt timeout.
    private static readonly TimeSpan OthersLimit = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan NameLimit = TimeSpan.FromMilliseconds(500);

    // A process that has just started takes long for its first handshake.
    private static readonly TimeSpan TlsNameLimit = TimeSpan.FromSeconds(2);

    /// <summary>Parses the values of --contact or, if there are none, that of the environment variable.</summary>
    /// <exception cref="UsageException">A list is empty or holds an invalid address.</exception>
    public static NodeAddress[] Parse(string[] options, string? variable)
    {
        if (options.Length == 0 && string.IsNullOrWhiteSpace(variable)) return [];
        var (source, list) = options.Length > 0 ? ("--contact", string.Join(',', options)) : (Variable, variable!);
        var addresses = list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (addresses.Length == 0) throw new UsageException($"{source} is empty: expected host:port");
        try
        {
            return [.. addresses.Select(NodeAddress.Parse).Distinct()];
        }
        catch (FormatException e)
        {
            throw new UsageException(source == Variable ? $"{Variable}: {e.Message}" : e.Message);
        }
    }

    /// <summary>
    /// Connects, and tries once more if that timed out although a contact is up. On a busy machine, a new process can
    /// spend its whole timeout on compiling its own code, and also miss the contacts' own addresses.
    /// </summary>
    public static async Task<T> ReachAsync<T>(
        IReadOnlyList<NodeAddress> contacts, Func<IReadOnlyList<NodeAddress>, Task<T>> connect, CancellationToken cancellation)
    {
        try
        {
            return await connect(contacts);
        }
        catch (DynamoUnavailableException e) when (e.IsContactUp)
        {
            return await connect(await OwnAddressesAsync(contacts, cancellation));
        }
    }

    /// <summary>Asks all contacts, and returns one of the cluster that they mean. Waiting nodes come last.</summary>
    /// <exception cref="DynamoUnavailableException">No contact answered.</exception>
    /// <exception cref="DynamoBadRequestException">The contacts belong to different clusters.</exception>
    public static async Task<(NodeAddress Contact, ClusterInfo Cluster)> FindAsync(
        IReadOnlyList<NodeAddress> contacts, DynamoAdmin admin, TimeSpan timeout, CancellationToken cancellation)
    {
        var asked = contacts.Distinct().ToDictionary(contact => NodeQuestions.MaybeAsync(() => admin.ClusterAsync(contact, timeout, cancellation)));
        var responses = new OrderedDictionary<ClusterSighting, (NodeAddress Contact, ClusterInfo Cluster)>();
        Task? limit = null;
        while (asked.Count > 0 && !IsSettled())
        {
            var ended = await Task.WhenAny(limit is null ? asked.Keys : asked.Keys.Append(limit));
            if (ended is not Task<ClusterInfo?> response || !asked.Remove(response, out var contact)) break;
            if (await response is not { Directory: var directory } cluster) continue;
            responses[new(directory.ClusterName, directory.Node, directory.State)] = (contact, cluster);
            limit ??= Task.Delay(ClusterChoice.IsDecided(contacts, responses.Keys) ? FirstLimit : OthersLimit, CancellationToken.None);
        }
        if (responses.Count == 0) throw await DynamoUnavailableException.NoAnswerAsync(contacts, timeout, TlsFromEnvironment.Read());
        var clusters = ClusterChoice.Among(responses.Keys);
        if (clusters.Length > 1) throw new DynamoBadRequestException(ClusterChoice.Conflict("contacts", clusters));
        var usable = responses.Where(one => clusters.Length == 0 || (one.Key.IsFormed && one.Key.Identity == clusters[0].Identity));
        return usable.Select(one => one.Value).MinBy(one => contacts.Index().First(given => given.Item == one.Contact).Index);

        // Some commands are about the contact itself, so the first one has its time to respond.
        bool IsSettled() => !asked.ContainsValue(contacts[0]) && ClusterChoice.IsDecided(contacts, responses.Keys);
    }

    /// <summary>
    /// Akka.Remote drops what is sent to a node by another address than its own: by "localhost", or by an IP address where the node has a name. So each
    /// contact is asked for its own address; one that does not answer keeps the address given.
    /// </summary>
    /// <exception cref="FailedException">No contact's host is known.</exception>
    public static async Task<IReadOnlyList<NodeAddress>> OwnAddressesAsync(IReadOnlyList<NodeAddress> given, CancellationToken cancellation)
    {
        var tls = TlsFromEnvironment.Read()?.Section;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(tls is null ? NameLimit : TlsNameLimit);
        var own = await Task.WhenAll(
            given.Select(contact => PortForwards.OfProcess.DiscoverAsync(contact.Host, contact.Port, tls, limit.Token)));
        if (Array.TrueForAll(own, o => o is null) && (await Task.WhenAll(given.Select(IsUnknownAsync))).All(isUnknown => isUnknown))
            throw new FailedException($"cannot resolve {string.Join(" or ", given.Select(c => c.Host).Distinct())}");
        return [.. given.Zip(own).Select(c => c.Second is { } known ? new NodeAddress(known.Host, known.Port) : c.First)];
    }

    private static async Task<bool> IsUnknownAsync(NodeAddress contact)
    {
        try
        {
            await Dns.GetHostAddressesAsync(contact.Host).WaitAsync(NameLimit);
            return false;
        }
        catch (Exception e) when (e is SocketException or TimeoutException)
        {
            return e is SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain };
        }
    }
}
