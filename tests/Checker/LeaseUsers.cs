using Dynamo.Client;
using Dynamo.Client.Leases;
using Dynamo.Client.Typed;

namespace Dynamo.Tests.Checker;

/// <summary>
/// Workers that contend for one lease. Each works for a while, and then makes a fenced write without asking whether it
/// still may. They must run on one thread.
/// </summary>
public sealed class LeaseUsers(Tally tally)
{
    /// <summary>Make it linearizable first.</summary>
    public const string Bucket = "leases";

    public static readonly TimeSpan Ttl = TimeSpan.FromSeconds(6);

    private readonly List<DynamoLease> _taken = [];
    private int _lastWriter = -1;

    public List<Violation> Violations { get; } = [];

    public int Taken => _taken.Count;

    public int RefusedWrites { get; private set; }

    public async Task RunAsync(DynamoClient client, Func<bool> isOver)
    {
        while (!isOver())
        {
            if (await TryTakeAsync(client) is not { } lease) continue;
            Demand(!_taken.Exists(earlier => earlier.IsHeld), "two holders have the lease");
            Demand(_taken.TrueForAll(earlier => earlier.Fence < lease.Fence), $"the fencing number {lease.Fence} has not grown");
            _taken.Add(lease);
            await WriteAsync(client, lease);
            await client.PauseAsync(Ttl * 1.5, default);
            await WriteAsync(client, lease);
            await lease.DisposeAsync();
            Demand(lease is { IsHeld: false, Lost.IsCancellationRequested: true }, "a released lease seems held");
            await client.PauseAsync(TimeSpan.FromSeconds(1), default);
        }
    }

    private static async Task<DynamoLease?> TryTakeAsync(DynamoClient client)
    {
        try
        {
            return await client.TakeLeaseAsync(Bucket, "job", waitFor: Ttl, Ttl);
        }
        catch (DynamoException e) when (e.IsTransient)
        {
            return null;
        }
    }

    private async Task WriteAsync(DynamoClient client, DynamoLease lease)
    {
        var (holder, writerBefore) = (_taken.IndexOf(lease), _lastWriter);
        var reports = client.Bucket(Bucket, DynamoCodec.Document<long>());
        var write = await DynamoResult.OfAsync(reports.UpdateIfAsync("report", fence => fence <= lease.Fence, _ => lease.Fence));
        if (write.Value is { IsWritten: false }) RefusedWrites++;
        if (write.Value is not { IsWritten: true }) return;
        Demand(holder >= writerBefore, "a former holder has written after its successor");
        _lastWriter = Math.Max(_lastWriter, holder);
    }

    private void Demand(bool holds, string text)
    {
        if (tally.Judges(Rule.LeasesExclude) && !holds) Violations.Add(new(Rule.LeasesExclude, text));
    }
}
