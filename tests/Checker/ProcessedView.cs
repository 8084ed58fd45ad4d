using Dynamo.Client;
using Dynamo.Client.Leases;
using Dynamo.Client.Processors;
using Dynamo.Client.Typed;
using Microsoft.Extensions.Logging.Abstractions;

namespace Dynamo.Tests.Checker;

/// <summary>A view that feed processors keep of a bucket. It refuses former holders, and fails now and then.</summary>
public sealed class ProcessedView(Tally tally) : IFeedHandler<string>
{
    /// <summary>Turn its feed on first, and make <see cref="LeaseUsers.Bucket"/> linearizable.</summary>
    public const string Bucket = "source";

    private readonly Dictionary<string, string> _values = [];
    private readonly HashSet<Violation> _refusedHolders = [];
    private long _fence;
    private int _calls;

    public int StartsOver { get; private set; }

    /// <summary>The calls that have returned at once, because the lease was lost.</summary>
    public int AbandonedCalls { get; private set; }

    /// <summary>Runs once, as the handler's next call begins. Returns the lease that this call sees.</summary>
    public Func<DynamoLease, DynamoLease>? BeforeNextCall { get; set; }

    public static DynamoBucket<string> SourceOf(IDynamoClient client) =>
        client.Bucket(Bucket, DynamoCodec.Text, ConflictResolver.LastWriter((string value) => value));

    public static async Task WriteAsync(DynamoClient client, Func<bool> isOver)
    {
        for (var i = 0; !isOver(); i++)
        {
            await SourceOf(client).TryOverwriteAsync($"k{i}", $"{i:d5}");
            await SourceOf(client).TryOverwriteAsync("hot", $"{i:d5}");
            await client.PauseAsync(TimeSpan.FromSeconds(1), default);
        }
    }

    public async Task RunAsync(DynamoClient client, CancellationToken stop, string name = "view")
    {
        using var health = new ProcessorHealth(client.Clock, Bucket, name);
        var options = new FeedProcessorOptions { LeaseBucket = LeaseUsers.Bucket, LeaseTtl = LeaseUsers.Ttl };
        await new FeedProcessor<string>(SourceOf(client), name, this, options, health, NullLogger.Instance).RunAsync(stop);
    }

    /// <summary>Call once the writes and the faults are over, while a processor runs.</summary>
    public async Task<IReadOnlyList<Violation>> CheckAsync(DynamoClient client)
    {
        await client.PauseAsync(3 * LeaseUsers.Ttl, default);
        var source = SourceOf(client);
        List<Violation> found = [.. _refusedHolders];
        foreach (var key in (await source.ListAsync().ToListAsync()).Union(_values.Keys).ToArray())
        {
            if (tally.Judges(Rule.ProcessorsMirror) && (await source.GetAsync(key)).Value != _values.GetValueOrDefault(key))
                found.Add(new(Rule.ProcessorsMirror, $"the view differs from the bucket in {key}"));
        }
        return found;
    }

    public Task HandleAsync(IReadOnlyList<VersionedChange<string>> changes, DynamoLease lease, CancellationToken cancellation)
    {
        if (++_calls % 17 == 0) throw new IOException("the view is down");
        lease = BeforeNextCall?.Invoke(lease) ?? lease;
        BeforeNextCall = null;
        if (!lease.IsHeld)
        {
            AbandonedCalls++;
            return Task.CompletedTask;
        }
        Admit(lease);
        foreach (var change in changes)
        {
            if (change.IsGone) _values.Remove(change.Key);
            else _values[change.Key] = change.Value;
        }
        return Task.CompletedTask;
    }

    public Task StartOverAsync(DynamoLease lease, CancellationToken cancellation)
    {
        Admit(lease);
        StartsOver++;
        _values.Clear();
        return Task.CompletedTask;
    }

    private void Admit(DynamoLease lease)
    {
        if (lease.Fence >= _fence)
        {
            _fence = lease.Fence;
            return;
        }
        if (tally.Judges(Rule.ProcessorsMirror, lease.IsHeld))
            _refusedHolders.Add(new(Rule.ProcessorsMirror, $"the view has seen the fence {_fence}, and refuses its holder's {lease.Fence}"));
        throw new InvalidOperationException("a former holder is fenced off");
    }
}
