using System.Collections.Concurrent;
using Dynamo.Client;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Bulk;

/// <summary>
/// Finds all partitions without a quorum at once, as soon as a request has met one. A request takes its whole timeout to
/// fail, so an export that met them one by one would take that long for each. Thread-safe.
/// </summary>
/// <param name="probe">Makes one small request for a bucket, to the partition of a token.</param>
internal sealed class QuorumSurvey(Func<HashRing> ring, Func<string, Token, Task> probe)
{
    private const int MaxProbes = 1024;

    // Each bucket has its own quorums.
    private readonly ConcurrentDictionary<(string Bucket, int Partition), DynamoQuorumException> _missing = [];
    private readonly Dictionary<string, Task> _surveys = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();

    /// <summary>Makes a request to the partition of a token, unless it is known to lack the bucket's quorum.</summary>
    /// <param name="bucket">Empty: the request lists all buckets.</param>
    public async Task<T> RunAsync<T>(string bucket, Token token, Func<Task<T>> request)
    {
        if (!_missing.IsEmpty && _missing.TryGetValue((bucket, ring().PartitionOf(token)), out var cause))
            throw new DynamoQuorumException(cause.Message, cause.Needed, cause.Had);
        try
        {
            return await request();
        }
        catch (DynamoQuorumException e)
        {
            _missing[(bucket, ring().PartitionOf(token))] = e;
            await JoinSurvey(bucket);
            throw;
        }
    }

    private Task JoinSurvey(string bucket)
    {
        lock (_lock)
        {
            if (_surveys.GetValueOrDefault(bucket) is { IsCompleted: false } running) return running;
            return _surveys[bucket] = SurveyAsync(bucket);
        }
    }

    private async Task SurveyAsync(string bucket)
    {
        var table = ring();
        var unknown = Enumerable.Range(0, table.PartitionCount).Where(partition => !_missing.ContainsKey((bucket, partition)));
        foreach (var partitions in unknown.Chunk(MaxProbes)) await Task.WhenAll(partitions.Select(ProbeAsync));

        async Task ProbeAsync(int partition)
        {
            try
            {
                await probe(bucket, table.Tokens(partition).First);
            }
            catch (DynamoQuorumException e)
            {
                _missing[(bucket, partition)] = e;
            }
            catch (DynamoException e) when (e.IsTransient)
            {
                // An overload says nothing about the partition, so the export will ask it again.
            }
        }
    }
}
