using System.IO.Hashing;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Client.Paging;

/// <summary>
/// The place where a query continues: a version, the direction, the last sort key that was examined, and a hash of that
/// key with its collection. It names no node, so it is valid on every node and linked site.
/// </summary>
internal static class QueryToken
{
    private const byte Version = 1;

    public static string Of(StorageKey item, bool isDescending, ReadOnlySpan<byte> last)
    {
        var to = new ByteWriter();
        to.Byte(Version);
        to.Bool(isDescending);
        to.Fixed64(HashOf(item, last));
        to.Bytes(last);
        return ContextToken.ToText(to.Written);
    }

    /// <returns>The part of the range that is left.</returns>
    /// <exception cref="DynamoBadRequestException">The token is damaged, or belongs to another query.</exception>
    public static SortRange Resume(string token, StorageKey item, SortRange range)
    {
        if (token.Length == 0) return range;
        try
        {
            var from = new ByteReader(ContextToken.FromText(token));
            if (from.Byte() != Version) throw Bad("is not one of a query");
            var (isDescending, hash, last) = (from.Bool(), from.Fixed64(), from.Bytes());
            from.End();
            return hash != HashOf(item, last.Span) ? throw Bad("is damaged, or belongs to another collection")
                : isDescending != range.IsDescending ? throw Bad("belongs to a query in the other direction")
                : range.Past(last.Span);
        }
        catch (Exception e) when (e is MalformedBytesException or BadContextException)
        {
            throw Bad("is not one of a query");
        }
    }

    private static ulong HashOf(StorageKey item, ReadOnlySpan<byte> last) =>
        XxHash3.HashToUInt64([.. item.Collection, .. last]);

    private static DynamoBadRequestException Bad(string reason) =>
        DynamoBadRequestException.Of(new($"the page token {reason}", "after", "the token `next` of a page"));
}
