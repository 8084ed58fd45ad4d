using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>The feed's consumer of one round. Each round mirrors its own keys of the next bucket.</summary>
internal sealed class RoundMirror
{
    private const int Attempts = 3;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    // Longer than any step of a clock, so that only a lost majority or the operator may expire a cursor.
    private static readonly TimeSpan Retention = TimeSpan.FromHours(1);
    private static readonly string[] Mirrored =
        [Workload.Plain, Workload.Brief, Workload.Scratch, Workload.Data, Workload.LastWrite];

    private readonly WiredCluster _cluster;
    private readonly DynamoAdmin _admin;
    private readonly Mirror _mirror;

    /// <param name="round">Counts from 1.</param>
    public RoundMirror(
        WiredCluster cluster, DynamoAdmin admin, Func<DynamoClient> client, Workload workload, int round, FaultPlan plan)
    {
        _cluster = cluster;
        _admin = admin;
        var copy = new MirrorCopy(workload.History, site: null, Mirrored[(round - 1) % Mirrored.Length], Retention)
        {
            Prefix = workload.Prefix,
            MayHaveLostMajority = () => plan.MayLoseMajority,
        };
        _mirror = new(
            workload, client, admin, () => [.. cluster.InService.Select(node => node.Address)],
            plan.Chance(round, plan.Workers + 1), copy);
    }

    public Task SetUpAsync() => SetFeedAsync(Retention);

    /// <inheritdoc cref="Mirror.RunAsync"/>
    public Task RunAsync() => _mirror.RunAsync();

    /// <inheritdoc cref="Mirror.CheckAsync"/>
    public async Task<IReadOnlyList<Violation>> CheckAsync()
    {
        // A busy machine may fail single requests even now.
        IReadOnlyList<Violation> wrong = [];
        for (var attempt = 1; attempt <= Attempts; attempt++)
        {
            try
            {
                wrong = await _mirror.CheckAsync();
            }
            catch (DynamoException e)
            {
                wrong = [new(Rule.Available, $"the mirrored bucket cannot be read after all faults: {e.Message}")];
            }
            if (!wrong.Any(violation => violation.Rule == Rule.Available)) break;
        }
        // A feed would keep this bucket's tombstones from being reaped in later rounds.
        await SetFeedAsync(null);
        return wrong;
    }

    private async Task SetFeedAsync(TimeSpan? retention) =>
        await _admin.SetFeedAsync(_cluster.Nodes[0].Address, _mirror.Copy.Bucket, retention, Limit);
}
