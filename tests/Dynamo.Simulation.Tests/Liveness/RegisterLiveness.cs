using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>
/// Demands the requests for linearizable keys that a majority can serve: beside puts that full disks refuse, and while
/// all disks are slow.
/// </summary>
internal sealed class RegisterLiveness(SimCluster cluster, Workload workload, Oracle oracle)
{
    public static readonly TimeSpan LongTimeout = TimeSpan.FromSeconds(12);

    private const int Probes = 4;

    // Longer than dynamo.request.replica-timeout.
    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(700);
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(2);

    private readonly List<Violation> _found = [];
    private readonly ClientEndpoint _patient = new(cluster.Client("patient", resendsPuts: false), LongTimeout);
    private readonly ClientEndpoint _hasty = new(cluster.Client("hasty", resendsPuts: false), ShortTimeout);

    public IReadOnlyList<Violation> Run()
    {
        Key[] written = [.. workload.History.Keys.Where(key => key.Bucket == Workload.Registers).Take(Probes)];
        foreach (var key in written) cluster.Finish(ReadAndDeleteBesidePutAsync(key));
        foreach (var node in cluster.Members) node.Disk.Stall = SlowSync;
        var fresh = Enumerable.Range(0, Probes).Select(_ => workload.FreshKey(Workload.Registers));
        cluster.Finish(Task.WhenAll([.. fresh.Select(ClaimAndReadAsync)]));
        foreach (var node in cluster.Members) node.Disk.Stall = TimeSpan.Zero;
        cluster.World.RunFor(2 * SlowSync);
        return _found;
    }

    private async Task ReadAndDeleteBesidePutAsync(Key key)
    {
        await SendAsync(_patient, Verb.Get, key);
        var put = SendAsync(_patient, Verb.Overwrite, key);
        await workload.PauseAsync(TimeSpan.FromMilliseconds(200));
        await SendAsync(_hasty, Verb.Get, key);
        await SendAsync(_hasty, Verb.Remove, key);
        await put;
    }

    private async Task ClaimAndReadAsync(Key key)
    {
        await SendAsync(_patient, Verb.PutIfAbsent, key);
        await SendAsync(_patient, Verb.Get, key);
    }

    private async Task<Operation> SendAsync(IEndpoint endpoint, Verb verb, Key key)
    {
        var request = await workload.SendAsync(endpoint, isStrict: true, new Operation(verb, key));
        var n = workload.Quorums[Workload.Registers].N;
        var isOwed = oracle.CanVote(Oracle.RangeOf(key), n, storesValue: verb is Verb.Overwrite or Verb.PutIfAbsent);
        var isServed = request.Ending is Ending.Ok or Ending.Denied;
        if (workload.History.Tally.Judges(Rule.Available, isOwed) && !isServed)
            _found.Add(new(Rule.Available, $"{request}"));
        return request;
    }
}
