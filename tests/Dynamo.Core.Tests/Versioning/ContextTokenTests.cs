using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Tests.Versioning;

public sealed class ContextTokenTests
{
    private static readonly StorageKey Key = StorageKey.Of("cart:1");
    private readonly ContextToken _tokens = new("secret"u8);
    private readonly CausalContext _context = CausalContext.Empty.With(new Dot(new Tenure(new StoreId(3), 1), 1)).With(new Dot(new Tenure(new StoreId(4), 2), 7));

    [Fact]
    public void A_sealed_context_opens_for_its_key()
    {
        var sealedBytes = _tokens.Seal(_context, Key);
        Assert.Equal(_context, _tokens.Open(sealedBytes, Key));
        Assert.Equal(sealedBytes, ContextToken.FromText(ContextToken.ToText(sealedBytes)));
        Assert.True(sealedBytes.Length < 40, $"{sealedBytes.Length} bytes");
    }

    /// <summary>As b3sum and the reference code of SipHash seal it.</summary>
    [Fact]
    public void A_released_context_opens() => Assert.Equal(
        _context, _tokens.Open(Convert.FromHexString("030103000000000000000101010400000000000000020700fdcb77bf09b40e6b"), Key));

    /// <summary>Versions before 0.3 sealed the key and then the context, so that a part of either could be taken for the other's.</summary>
    [Fact]
    public void A_context_of_form_1_is_refused()
    {
        var refusal = Assert.Throws<BadContextException>(() => _tokens.Open(Convert.FromHexString("01010300000000000000010101040000000000000002070098d96fb1087bb69f"), Key));
        Assert.Equal("the context has unsupported format 1: get the key again", refusal.Message);
    }

    [Fact]
    public void No_bytes_are_no_context() => Assert.True(_tokens.Open(default, Key).IsEmpty);

    [Fact]
    public void A_context_of_another_key_bucket_or_cluster_is_refused()
    {
        var sealedBytes = _tokens.Seal(_context, Key);
        Assert.Throws<BadContextException>(() => _tokens.Open(sealedBytes, StorageKey.Of("cart:2")));
        Assert.Throws<BadContextException>(() => _tokens.Open(sealedBytes, StorageKey.Of("other", "cart:1"u8)));
        Assert.Throws<BadContextException>(() => new ContextToken("another"u8).Open(sealedBytes, Key));
    }

    /// <summary>Whoever chooses long keys would forge contexts of their ends.</summary>
    [Fact]
    public void The_beginning_of_a_key_is_no_end_of_a_context()
    {
        var key = StorageKey.Of("default", "x\0victim"u8);
        var sealedBytes = _tokens.Seal(_context, key);
        byte[] forged = [.. sealedBytes[..^8], .. key.Encoded[..2], .. sealedBytes[^8..]];
        Assert.Throws<BadContextException>(() => _tokens.Open(forged, StorageKey.Of("victim")));
    }

    [Fact]
    public void A_context_that_is_cut_or_altered_anywhere_is_refused()
    {
        var sealedBytes = _tokens.Seal(_context, Key);
        for (var i = 0; i < sealedBytes.Length; i++)
        {
            var altered = sealedBytes.ToArray();
            altered[i] ^= 0x40;
            Assert.Throws<BadContextException>(() => _tokens.Open(altered, Key));
            if (i > 0) Assert.Throws<BadContextException>(() => _tokens.Open(sealedBytes.AsMemory(0, i), Key));
        }
        Assert.Throws<BadContextException>(() => ContextToken.FromText("not base64url!"));
    }
}
