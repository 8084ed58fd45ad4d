using System.IO.Hashing;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Client.Paging;

/// <summary>
/// The page token of a listing: the place where it continues, and its scope, which is a hash of its bucket and prefix.
/// A token without a scope fits every listing.
/// </summary>
internal static class ListToken
{
    /// <param name="bucket">Empty for a listing of all buckets.</param>
    /// <param name="prefix">The first bytes of the listed keys.</param>
    public static ulong ScopeOf(string bucket, ReadOnlySpan<byte> prefix)
    {
        var to = new ByteWriter();
        to.Text(bucket);
        to.Bytes(prefix);
        return XxHash3.HashToUInt64(to.Written);
    }

    /// <param name="place">Where the next page begins.</param>
    /// <param name="scope">Null: the token fits every listing.</param>
    public static string Of(ListPlace place, ulong? scope = null)
    {
        var to = new ByteWriter();
        to.Fixed64(place.From.Value);
        to.Bytes(place.After?.Encoded ?? []);
        if (scope is { } hash) to.Fixed64(hash);
        return ContextToken.ToText(to.Written);
    }

    /// <param name="token">Empty for the first page.</param>
    /// <param name="scope">That of the listing that continues; null: it is not checked.</param>
    /// <exception cref="DynamoBadRequestException">The token is damaged, or belongs to another listing.</exception>
    public static ListPlace PlaceOf(string token, ulong? scope = null)
    {
        ArgumentNullException.ThrowIfNull(token);
        if (token.Length == 0) return ListPlace.Start;
        try
        {
            var from = new ByteReader(ContextToken.FromText(token));
            var (first, after) = (new Token(from.Fixed64()), from.Bytes());
            ulong? issuedFor = from.AtEnd ? null : from.Fixed64();
            from.End();
            var place = new ListPlace(first, after.IsEmpty ? null : StorageKey.FromEncoded(after.Span));
            if (scope is null || issuedFor is null || issuedFor == scope) return place;
            throw Bad("the page token belongs to a listing of another bucket or prefix: repeat those of its page");
        }
        catch (Exception e) when (e is MalformedBytesException or BadContextException)
        {
            throw Bad($"'{token}' is not the token of a listing");
        }
    }

    private static DynamoBadRequestException Bad(string reason) =>
        DynamoBadRequestException.Of(new(reason, "after", "the token `next` of a page"));
}
