using System.Collections.Immutable;
using Akka.Configuration;
using Dynamo.Client.Startup;
using Dynamo.Core.Membership;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Dynamo.Client;

/// <summary>Options of a client. Immutable: derive variants with <c>with</c>.</summary>
public sealed record DynamoClientOptions
{
    /// <summary>Addresses of some nodes. One that answers is enough: the client learns the rest of the cluster from it.</summary>
    [ConfigurationKeyName("ParsedContacts")]
    public ImmutableArray<NodeAddress> Contacts { get; init; } = [];

    /// <summary><see cref="Contacts"/> as host:port. The configuration key "Contacts" binds to this.</summary>
    /// <exception cref="FormatException">An address is not host:port.</exception>
    [ConfigurationKeyName(nameof(Contacts))]
    public string[] ContactAddresses
    {
        get => Contacts.IsDefault ? [] : [.. Contacts.Select(contact => contact.ToString())];
        init => Contacts = [.. value.Select(NodeAddress.Parse)];
    }

    /// <summary>
    /// Linked data centres that get the requests while the own one cannot serve, in order of preference. Each entry has
    /// contacts of one, separated by spaces: <c>"west1:7100 west2:7100"</c>. A request that failed without effect during
    /// a switch is repeated once, with a new timeout. The client returns to a preferred site once that has the client's
    /// writes. See docs/operate/datacenters.md for the guarantees.
    /// </summary>
    public IReadOnlyList<string> Failover { get; init; } = [];

    /// <summary>Time limit for a request, including attempts at other nodes. More than 0, at most 1 h.</summary>
    /// <remarks>
    /// With <see cref="Failover"/> or <see cref="RequestSettings.WaitFor"/>, the wait for the client's first connection
    /// has a limit of its own, of the same length.
    /// </remarks>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Time limit for one node's answer, more than 0. After it a get goes to the next replica, and other requests avoid the node for a while. A put that may
    /// have reached its node is resent only with <see cref="ResendsPuts"/>.
    /// </summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Whether a write that gets no answer within <see cref="AttemptTimeout"/> is resent to the next replica, so that a
    /// node that dies or hangs fails no write. Copies of the same write merge into one. But a put's value reappears as
    /// a sibling if its first copy was replaced before the second arrived, and an update of a busy data type can count
    /// twice. Without this option such a write fails after <see cref="Timeout"/>, and may have taken effect.
    /// </summary>
    public bool ResendsPuts { get; init; }

    /// <summary>
    /// The largest share of gets that go to a second replica as well when the first takes longer than nearly all of them do; the first answer counts. It keeps the
    /// slowest gets short while one node stalls. From 0 (none) to 1.
    /// </summary>
    public double HedgeBudget { get; init; } = 0.02;

    /// <summary>
    /// Whether gets and puts go around a replica that responds much more slowly than the others, until probes find it fast
    /// again. Conditional puts, and requests with R + W ≤ N, always go to their first live replica.
    /// </summary>
    public bool AvoidsSlowNodes { get; init; } = true;

    /// <summary>
    /// Requests in flight at a time, at least 1; others wait in the client, for half of their timeout at most. While requests take long, fewer are in flight: more
    /// than the nodes can answer would only make each of them slower. Conditional writes, and requests whose quorum needs
    /// all replicas, may together have as many again, and always one for each set of nodes that they wait for.
    /// </summary>
    public int MaxInFlight { get; init; } = 1000;

    /// <summary>
    /// Whether the code after an <c>await</c> of a request runs on the thread that received the answer. That saves waking another thread: a lone request takes
    /// less time, and all take less CPU. Only for programs that never block there, since that holds up every other answer: before code that may,
    /// <c>await Task.Yield()</c> leaves the thread.
    /// </summary>
    public bool ContinuesInline { get; init; }

    /// <summary>
    /// A node has made the client for its own work. No continuation blocks, and the calls are those of unrelated callers.
    /// </summary>
    internal bool IsNodeOwned { get; init; }

    /// <summary>The dispatcher of the proxy. Null: that of remoting.</summary>
    internal string? ProxyDispatcher { get; init; }

    /// <summary>How often the client checks whether ring or members have changed. It also checks when a reply shows a change. More than 0.</summary>
    /// <remarks>While the cluster has a linearizable bucket, the client checks at least every 400 ms.</remarks>
    public TimeSpan RefreshInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The host name or address by which nodes' logs show this client. Nodes answer over the client's own connections and never dial it, so it need not be
    /// reachable or unique.
    /// </summary>
    public string Hostname { get; init; } = "127.0.0.1";

    /// <summary>Where the client logs which nodes answer it, and changes of the ring, under the category Dynamo.Client.</summary>
    public ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    /// <summary>Null: no TLS.</summary>
    public DynamoTls? Tls { get; init; }

    /// <summary>Overrides of the client's own Akka.NET configuration.</summary>
    public Config AkkaConfig { get; init; } = Config.Empty;

    /// <summary>Parses a connection string: <c>host1:7100,host2:7100,Timeout=2s</c>.</summary>
    /// <exception cref="FormatException">There is no contact, or an option is unknown or malformed.</exception>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    public static DynamoClientOptions Parse(string connectionString) => OptionsParser.Parse(connectionString);

    /// <summary>Reads a configuration section that holds options by name, or a connection string.</summary>
    /// <inheritdoc cref="Parse" path="/exception"/>
    public static DynamoClientOptions From(IConfiguration section) => OptionsParser.Read(section);

    internal IEnumerable<ImmutableArray<NodeAddress>> FailoverContacts() => Failover.Select(
        site => site.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries).Select(NodeAddress.Parse).ToImmutableArray());

    internal NodeAddress[] AllContacts() => [.. Contacts, .. FailoverContacts().SelectMany(site => site)];

    internal static DynamoClientOptions Of(string[] contacts) =>
        contacts.Length == 0 ? new DynamoClientOptions() : Parse(string.Join(',', contacts));

    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    internal DynamoClientOptions Checked()
    {
        if (Contacts.IsDefaultOrEmpty) throw new ArgumentException("a client needs the address of at least one node", nameof(Contacts));
        Require(Timeout > TimeSpan.Zero && Timeout <= DynamoClient.LongestTimeout, nameof(Timeout), "must be more than 0, and at most 1 h", Timeout);
        Require(AttemptTimeout > TimeSpan.Zero, nameof(AttemptTimeout), "must be more than 0", AttemptTimeout);
        Require(HedgeBudget is >= 0 and <= 1, nameof(HedgeBudget), "must be from 0 to 1", HedgeBudget);
        Require(MaxInFlight >= 1, nameof(MaxInFlight), "must be at least 1", MaxInFlight);
        Require(RefreshInterval > TimeSpan.Zero, nameof(RefreshInterval), "must be more than 0", RefreshInterval);
        Require(FailoverContacts().All(site => !site.IsEmpty && !site.Any(Contacts.Contains)), nameof(Failover),
            "needs contacts of another data centre in each entry", string.Join(", ", Failover));
        // No request lasts longer, and TimeSpan.MaxValue would overflow the deadlines that are computed from this.
        return AttemptTimeout > DynamoClient.LongestTimeout
            ? this with { AttemptTimeout = DynamoClient.LongestTimeout } : this;

        static void Require(bool isInRange, string option, string range, object value)
        {
            if (!isInRange) throw new ArgumentOutOfRangeException(option, value, $"{option} {range}");
        }
    }
}
