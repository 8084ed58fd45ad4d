using Dynamo.Client;
using Dynamo.Client.Paging;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Fuzzing.Targets;

/// <summary>Opaque tokens that clients carry and bring back.</summary>
internal static class ClientTargets
{
    private static readonly StorageKey Cart = StorageKey.Of("cart");
    private static readonly ContextToken Cluster = new("secret"u8);

    /// <summary>The text of a context. Its seal is made right, as a client of another key could have it, so that what lies behind the seal is decoded too.</summary>
    public static readonly Target Contexts = new("contexts", DecodeContext, SeedsOfContexts);

    /// <summary>The text that names the next page of a listing.</summary>
    public static readonly Target ListTokens = new("list-tokens", DecodeListToken, () =>
        [ByteNotes.Text(ListToken.Of(ListPlace.Start)), ByteNotes.Text(ListToken.Of(new ListPlace(Cart.Token, Cart), scope: 1))]);

    private static Action? DecodeContext(byte[] input)
    {
        CausalContext seen;
        byte[] token;
        try
        {
            token = ContextToken.FromText(System.Text.Encoding.UTF8.GetString(input));
            seen = ContextToken.Peek(token);
        }
        catch (BadContextException)
        {
            return null;
        }
        return () =>
        {
            var again = Cluster.Seal(seen, Cart);
            Target.Demand(ContextToken.Peek(again).Equals(seen), "a context that was sealed again is another one");
            Target.Demand(Cluster.Open(again, Cart).Equals(seen), "a sealed context opens as another one");
            if (token.Length > 0 && !again.AsSpan().SequenceEqual(token)) Refused(token, isFormer: token[0] != again[0]);
        };
    }

    /// <param name="isFormer">It has the form of an earlier version, and the kept inputs have right ones of that.</param>
    private static void Refused(byte[] token, bool isFormer)
    {
        try
        {
            _ = Cluster.Open(token, Cart);
        }
        catch (BadContextException)
        {
            return;
        }
        Target.Demand(isFormer, "a forged context is accepted");
    }

    private static IEnumerable<byte[]> SeedsOfContexts()
    {
        var tenures = Enumerable.Range(1, 3).Select(i => new Tenure(new StoreId((ulong)i), i)).ToArray();
        yield return [];
        yield return Text(CausalContext.Empty.With(new Dot(tenures[0], 1)));
        yield return Text(CausalContext.Of(tenures.Select(t => new Dot(t, 300)), [new DotRun(tenures[0], 400, 500), new DotRun(tenures[1], 1000, long.MaxValue)]));

        static byte[] Text(CausalContext context) => ByteNotes.Text(ContextToken.ToText(Cluster.Seal(context, Cart)));
    }

    private static Action? DecodeListToken(byte[] input)
    {
        try
        {
            var place = ListToken.PlaceOf(System.Text.Encoding.UTF8.GetString(input));
            return () => Target.Demand(ListToken.PlaceOf(ListToken.Of(place)) == place, "a token that was written again names another place");
        }
        catch (DynamoBadRequestException)
        {
            return null;
        }
    }
}
