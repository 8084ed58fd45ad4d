using System.Net;
using System.Net.Sockets;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Core.Membership;
using Dynamo.Remoting;

namespace Dynamo.Cli.Options;

/// <summary>Finds a contact that answers, by the address that it has for itself.</summary>
internal static class Contacts
{
    public const string Variable = "DYNAMO_CONTACT";

    private static readonly TimeSpan Stagger = TimeSpan.FromMilliseconds(250);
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
    /// Asks the contacts until one answers: each a moment after the one before, and all within one time limit, so that a contact that is down costs little.
    /// </summary>
    /// <param name="ask">Changes nothing: several contacts may be asked at once.</param>
    /// <exception cref="DynamoUnavailableException">No contact answered.</exception>
    public static async Task<T> FirstAsync<T>(IReadOnlyList<NodeAddress> contacts, TimeSpan timeout, Func<NodeAddress, Task<T>> ask)
    {
        var longest = timeout / (2 * contacts.Count);
        var pause = longest < Stagger ? longest : Stagger;
        var limit = Task.Delay(timeout);
        var left = new Queue<NodeAddress>(contacts);
        var asked = new List<Task<T>>();
        while (left.Count > 0 || asked.Count > 0)
        {
            if (left.TryDequeue(out var next)) asked.Add(ask(next));
            Task[] open = [.. asked, left.Count > 0 ? Task.Delay(pause) : limit];
            var ended = await Task.WhenAny(open);
            if (ended == limit) break;
            if (ended is not Task<T> answer || !asked.Remove(answer)) continue;
            try
            {
                return await answer;
            }
            catch (DynamoUnavailableException)
            {
                // Another contact may answer.
            }
        }
        throw await DynamoUnavailableException.NoAnswerAsync(contacts, timeout, TlsFromEnvironment.Read());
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
