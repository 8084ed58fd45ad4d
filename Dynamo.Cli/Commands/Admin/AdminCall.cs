using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>One run of an admin command: its arguments and its cluster.</summary>
internal sealed class AdminCall(
    ParseResult parsed, ClusterOptions cluster, DynamoAdmin admin, CommandSteps steps, CancellationToken cancellation)
{
    public DynamoAdmin Admin { get; } = admin;

    /// <summary>The parts of the command that have taken effect. A later failure names them.</summary>
    public CommandSteps Steps => steps;

    public CancellationToken Cancellation { get; } = cancellation;

    public TimeSpan Timeout => cluster.Timeout(parsed);

    /// <summary>Like <see cref="Timeout"/>, but with a longer default: gossip must spread first.</summary>
    public TimeSpan GossipTimeout => cluster.Timeout(parsed, TimeSpan.FromSeconds(15));

    public bool IsJson => cluster.IsJson(parsed);

    public Task<IReadOnlyList<NodeAddress>> ContactsAsync() => cluster.ContactsAsync(parsed, Cancellation);

    public async Task<DynamoClient> ConnectAsync() => await Connections.ClientAsync(
        cluster.Client(parsed) with { Contacts = [.. await ContactsAsync()], Timeout = Timeout }, Cancellation);

    public static Command Make(Command command, Func<AdminCall, Task<int>> run)
    {
        var cluster = new ClusterOptions();
        cluster.AddTo(command).SetAction(async (parsed, cancellation) =>
        {
            var admin = Connections.Admin(cluster.Client(parsed));
            return await CommandSteps.RunAsync(steps => run(new AdminCall(parsed, cluster, admin, steps, cancellation)));
        });
        return command;
    }

    public T? Get<T>(Argument<T> argument) => parsed.GetValue(argument);

    public T? Get<T>(Option<T> option) => parsed.GetValue(option);

    public long? Get(BucketFlag flag) => flag.ValueIn(parsed);

    /// <inheritdoc cref="ClusterOptions.FindAsync"/>
    public Task<(NodeAddress Contact, ClusterInfo Cluster)> FindAsync(TimeSpan? attempt = null) =>
        cluster.FindAsync(parsed, Admin, Cancellation, attempt);

    /// <summary>Finds a contact that has a cluster, and waits for one while the nodes start.</summary>
    /// <exception cref="DynamoUnavailableException">No such contact answered.</exception>
    public async Task<(NodeAddress Contact, ClusterInfo Cluster)> FindFormedAsync()
    {
        var found = await new ClusterPoll(this).UntilAsync(
            (contact, info) => Task.FromResult((Contact: contact, Cluster: info)),
            found => Completeness.IsFormed(found.Cluster.Directory.State), GossipTimeout, needsFirstResponse: true);
        return Completeness.IsFormed(found.Cluster.Directory.State) ? found : throw NodeQuestions.NotFormed(found.Cluster.Directory);
    }

    /// <summary>Finds a contact, and waits for one while the nodes start.</summary>
    /// <exception cref="DynamoUnavailableException">No contact answered.</exception>
    public Task<NodeAddress> AwaitContactAsync() =>
        new ClusterPoll(this).UntilAsync((contact, _) => Task.FromResult(contact), _ => true, GossipTimeout);

    /// <inheritdoc cref="FindAsync"/>
    public async Task<ClusterInfo> ClusterAsync() => (await FindAsync()).Cluster;

    /// <inheritdoc cref="FindFormedAsync"/>
    public async Task<ClusterInfo> FormedClusterAsync() => (await FindFormedAsync()).Cluster;

    /// <summary>Asks a contact that answers.</summary>
    /// <exception cref="DynamoUnavailableException">No contact answered, or this one did not answer the question.</exception>
    public async Task<T> AnyAsync<T>(Func<NodeAddress, Task<T>> ask) => await ask((await FindAsync()).Contact);

    /// <summary>The named members; without names, all that are not gone.</summary>
    /// <exception cref="UsageException">A name is not that of a present member.</exception>
    public static MemberInfo[] Members(ClusterInfo cluster, IReadOnlyCollection<string> names)
    {
        var present = cluster.Present.ToArray();
        if (names.Count == 0) return present;
        return [.. names.Select(name => present.FirstOrDefault(m => m.Id.Name == name) ?? throw Unknown(cluster, name, present))];
    }

    private static UsageException Unknown(ClusterInfo cluster, string name, MemberInfo[] present)
    {
        var there = $"members are {string.Join(", ", present.Select(m => m.Id))}";
        return cluster.Find(new NodeId(name)) is { } gone
            ? new UsageException($"node '{name}' {(gone.Status == MemberState.Left ? "has left" : "was removed")}: {there}")
            : new UsageException($"no node '{name}': {there}");
    }
}
