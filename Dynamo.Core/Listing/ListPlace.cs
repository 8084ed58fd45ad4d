using Dynamo.Core.Ring;

namespace Dynamo.Core.Listing;

/// <summary>Where a listing goes on: keys come by token, then by bytes, which is the order of every store.</summary>
/// <param name="From">No key before this token is left.</param>
/// <param name="After">The last key that was looked at; null: none from the token on.</param>
internal readonly record struct ListPlace(Token From, StorageKey? After)
{
    public static readonly ListPlace Start = new(new Token(0), null);

    /// <summary>Where the listing resumes. After a split, its partition may begin after <see cref="From"/>.</summary>
    internal Token Token => After is { } key && key.Token.Value > From.Value ? key.Token : From;

    /// <returns>Null: the token is the last of the ring.</returns>
    internal static ListPlace? Past(Token token) =>
        token.Value == ulong.MaxValue ? null : new(new Token(token.Value + 1), null);

    /// <summary>The place that follows a page of the tokens from first to last.</summary>
    internal static ListPlace? Past(MergedPage page, Token first, Token last) =>
        page.IsEnd ? Past(last) : new ListPlace(first, page.ScannedTo);
}
