using System.IO.Compression;

namespace Dynamo.Cli.Input;

/// <summary>A compression format of import and export files.</summary>
/// <param name="Empty">A file without content. A compressor that gets no input may write nothing, which is no valid file.</param>
/// <param name="Compress">Wraps a stream, and leaves it open.</param>
internal sealed record Compression(string Extension, byte[] Empty, Func<Stream, Stream> Compress, Func<Stream, Stream> Decompress)
{
    /// <summary>So many bytes tell the formats apart.</summary>
    public const int MagicBytes = 4;

    private static readonly Compression Gzip = new(
        ".gz", Convert.FromHexString("1f8b08000000000000ff03000000000000000000"),
        output => new GZipStream(output, CompressionLevel.Optimal, leaveOpen: true),
        input => new GZipStream(input, CompressionMode.Decompress));

    // Without its optional checksum, a damaged file could read as other records.
    private static readonly Compression Zstandard = new(
        ".zst", Convert.FromHexString("28b52ffd240001000099e9d851"),
        output => new ZstandardStream(output, new ZstandardCompressionOptions { AppendChecksum = true }, leaveOpen: true),
        input => new ZstandardStream(input, CompressionMode.Decompress));

    /// <returns>Null: the extension names no compression.</returns>
    public static Compression? OfPath(string path) =>
        Array.Find([Gzip, Zstandard], format => path.EndsWith(format.Extension, StringComparison.OrdinalIgnoreCase));

    /// <returns>Null: the file is not compressed.</returns>
    public static Compression? OfContent(ReadOnlySpan<byte> start) => start switch
    {
        [0x1F, 0x8B, ..] => Gzip,
        // pzstd begins with a skippable frame.
        [0x28, 0xB5, 0x2F, 0xFD, ..] or [>= 0x50 and <= 0x5F, 0x2A, 0x4D, 0x18, ..] => Zstandard,
        _ => null,
    };
}
