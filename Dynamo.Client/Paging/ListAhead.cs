using Dynamo.Core.Listing;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Paging;

/// <summary>
/// Sends the requests of a listing, which a node answers for one partition at a time. While a page spans several partitions, it
/// asks for the following ones at once. The caller still gets the responses in order.
/// </summary>
/// <param name="ring">Only a guess at the partitions; without any, nothing is asked ahead.</param>
/// <param name="send">Asks for at most so many keys from a place.</param>
internal sealed class ListAhead(HashRing ring, Func<ListPlace, int, Task<ListReply>> send)
{
    // Together they bound the keys in memory to a few pages.
    private const int MaxAhead = 32, MinKeysAhead = 64;
    private const int Growth = 4;

    private readonly Dictionary<ListPlace, Task<ListReply>> _ahead = [];
    private int _partitions;
    private int _keys;

    /// <summary>Asks for at most so many keys. A response that was asked ahead may have more.</summary>
    public async Task<ListReply> ReadAsync(ListPlace place, int max)
    {
        var wasAhead = _ahead.Remove(place, out var reading);
        reading ??= send(place, max);
        AskAhead(place, max);
        ListReply reply;
        try
        {
            reply = await reading.ConfigureAwait(false);
        }
        catch (DynamoOverloadedException) when (wasAhead)
        {
            // A node that sheds load may still take one request.
            _partitions = 0;
            reply = await send(place, max).ConfigureAwait(false);
        }
        _keys += reply.Keys.Length;
        if (reply.Next?.After is null) _partitions++;
        return reply;
    }

    // As many partitions as the page will probably need, by the keys per partition so far.
    private void AskAhead(ListPlace place, int max)
    {
        if (ring.IsNone || _partitions == 0) return;
        var size = Math.Min(max, Math.Max(MinKeysAhead, 2 * _keys / _partitions));
        var count = Math.Min(Math.Min(MaxAhead, Growth * _partitions), (long)max * _partitions / (_keys + 1));
        var first = ring.PartitionOf(place.Token) + 1;
        for (var partition = first; partition < Math.Min(first + count, ring.PartitionCount); partition++)
        {
            var start = new ListPlace(ring.Tokens(partition).First, null);
            if (!_ahead.ContainsKey(start)) _ahead[start] = send(start, size);
        }
    }
}
