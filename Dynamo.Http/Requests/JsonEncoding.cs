using System.Text;
using System.Text.Unicode;
using Dynamo.Http.Errors;

namespace Dynamo.Http.Requests;

/// <summary>Converts JSON bodies to UTF-8. Windows tools send a BOM, UTF-16 or a code page.</summary>
internal static class JsonEncoding
{
    /// <param name="charset">That of the Content-Type, or empty. It applies only to a body that is not Unicode.</param>
    /// <exception cref="ProblemException">The encoding is unknown, or the body is not valid in it.</exception>
    public static ReadOnlySpan<byte> ToUtf8(ReadOnlySpan<byte> body, string charset)
    {
        // JSON starts with an ASCII character and has no NUL, so zero bytes reveal UTF-16 and UTF-32 without a BOM.
        var utf8 = body switch
        {
            [0x1F, 0x8B, ..] => throw new ProblemException(415, "the body is gzip: send it uncompressed", "body"),
            [0xFF, 0xFE, 0, 0, ..] or [_, 0, 0, 0, ..] => Transcode(body, "utf-32"),
            [0, 0, ..] => Transcode(body, "utf-32BE"),
            [0xFF, 0xFE, ..] or [_, 0, ..] => Transcode(body, "utf-16"),
            [0xFE, 0xFF, ..] or [0, _, ..] => Transcode(body, "utf-16BE"),
            _ => Utf8.IsValid(body) ? body : Transcode(body, charset.Length > 0 ? charset : "utf-8"),
        };
        return utf8.StartsWith(Encoding.UTF8.Preamble) ? utf8[Encoding.UTF8.Preamble.Length..] : utf8;
    }

    private static byte[] Transcode(ReadOnlySpan<byte> body, string charset)
    {
        var (encoder, decoder) = (EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
        try
        {
            var encoding = CodePagesEncodingProvider.Instance.GetEncoding(charset, encoder, decoder)
                ?? Encoding.GetEncoding(charset, encoder, decoder);
            return Encoding.UTF8.GetBytes(encoding.GetString(body));
        }
        catch (DecoderFallbackException e)
        {
            throw new ProblemException(
                400, $"the body is not valid {charset} at byte {e.Index}: send UTF-8, or name the encoding, as in "
                + "'Content-Type: application/json; charset=windows-1252'", "body", "UTF-8");
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new ProblemException(415, $"Content-Type: unknown charset '{charset}'", "Content-Type", "utf-8");
        }
    }
}
