using Dynamo.Core.Ring;

namespace Dynamo.Client.Paging;

/// <summary>The partitions without a quorum that a job over all keys has passed over. Thread-safe.</summary>
internal sealed class MissingPartitions(Func<HashRing> ring)
{
    private const int MaxNamed = 20;
    private readonly Lock _lock = new();
    private readonly SortedSet<int> _partitions = [];
    private DynamoQuorumException? _first;

    public bool IsEmpty => _first is null;

    /// <summary>Names the partitions and the first cause; null: none is missing.</summary>
    public DynamoQuorumException? Failure
    {
        get
        {
            lock (_lock)
            {
                var named = string.Join(", ", _partitions.Take(MaxNamed))
                    + (_partitions.Count > MaxNamed ? ", …" : "");
                return _first is null ? null : new DynamoQuorumException(
                    $"{_partitions.Count} of {ring().PartitionCount} partitions had no quorum ({named}), and the others are done: "
                    + _first.Message, _first.Needed, _first.Had)
                {
                    MayHaveTakenEffect = _first.MayHaveTakenEffect,
                };
            }
        }
    }

    /// <summary>Once a partition has proved to be missing, retries would only cost the same time for each other one.</summary>
    public bool IsFinal(DynamoException error) => error is DynamoQuorumException && !IsEmpty;

    /// <summary>Awaits a request about one key. False: the key's partition is missing.</summary>
    public async Task<bool> TryAsync(DynamoKey key, Task request)
    {
        try
        {
            await request.ConfigureAwait(false);
            return true;
        }
        catch (DynamoQuorumException e)
        {
            Add(key.ToStorageKey().Token, e);
            return false;
        }
    }

    /// <summary>A page of a listing, or an empty one that leads past the token's partition.</summary>
    public async Task<ListPage> PassOverAsync(string token, Task<ListPage> page)
    {
        try
        {
            return await page.ConfigureAwait(false);
        }
        catch (DynamoQuorumException e)
        {
            var (at, table) = (ListToken.PlaceOf(token).Token, ring());
            Add(at, e);
            var next = table.PartitionOf(at) + 1;
            return new([], next == table.PartitionCount ? null : ListToken.Of(new(table.Tokens(next).First, null)));
        }
    }

    private void Add(Token token, DynamoQuorumException cause)
    {
        lock (_lock)
        {
            _partitions.Add(ring().PartitionOf(token));
            _first ??= cause;
        }
    }
}
