using System.Text;

namespace Dynamo.Core.Wire;

/// <summary>The encodings of users' files and request bodies. Each throws on invalid bytes.</summary>
internal static class StrictText
{
    /// <returns>Null: the name is unknown.</returns>
    public static Encoding? Named(string name)
    {
        try
        {
            return CodePagesEncodingProvider.Instance.GetEncoding(name) ?? Encoding.GetEncoding(name);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    /// <summary>The encoding of the text's byte order mark, or else the declared one, or else UTF-8.</summary>
    public static Encoding EncodingOf(ReadOnlySpan<byte> text, Encoding? declared)
    {
        const int LongestMark = 4;
        var start = new MemoryStream(text[..Math.Min(text.Length, LongestMark)].ToArray());
        using var reader = new StreamReader(start, declared, detectEncodingFromByteOrderMarks: true, LongestMark);
        reader.Peek();
        // The encoding that a StreamReader takes from a mark would replace invalid bytes in silence.
        var strict = (Encoding)reader.CurrentEncoding.Clone();
        strict.DecoderFallback = DecoderFallback.ExceptionFallback;
        return strict;
    }
}
