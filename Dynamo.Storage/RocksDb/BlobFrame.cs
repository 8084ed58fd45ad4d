using System.Numerics;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;
using Microsoft.Win32.SafeHandles;

namespace Dynamo.Storage.RocksDb;

/// <summary>
/// The header and the footer of a blob file. RocksDB reads none of the file's records if either is damaged or cut off. Both
/// follow from the manifest, so they can be written again without parsing the file. RocksDB then verifies each record by
/// its own checksum.
/// </summary>
internal static class BlobFrame
{
    private const uint MagicNumber = 0x00248f37;
    private const uint FormatVersion = 1;
    private const byte NoTtl = 0;

    // The blob_compression_type of RocksDbOptions, which every release has used.
    private const byte Lz4 = 4;
    private const uint CrcMaskDelta = 0xa282ead8;

    /// <param name="family">The id of the file's column family.</param>
    /// <returns>None if the frame is intact, or the file is missing or too short for a record.</returns>
    public static List<FilePatch> PatchesFor(string folder, BlobFile blob, uint family)
    {
        var (header, footer) = (HeaderOf(family), FooterOf(blob.Records));
        try
        {
            var path = Path.Combine(folder, blob.Name);
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            var length = RandomAccess.GetLength(file);
            if (length <= header.Length) return [];
            var expectedLength = header.Length + blob.Bytes + footer.Length;
            // RocksDB looks for the footer at the end. In a file that is cut short, the write leaves zeros before it.
            var footerOffset = Math.Max(length, expectedLength) - footer.Length;
            var isOfResizedFile = length != expectedLength;
            List<FilePatch> patches =
            [
                new(blob.Name, "header", Offset: 0, header, isOfResizedFile),
                new(blob.Name, "footer", footerOffset, footer, isOfResizedFile),
            ];
            patches.RemoveAll(patch => IsApplied(patch, file));
            return patches;
        }
        catch (FileNotFoundException)
        {
            return [];
        }
    }

    private static bool IsApplied(FilePatch patch, SafeFileHandle file)
    {
        var stored = new byte[patch.Bytes.Length];
        var read = RandomAccess.Read(file, stored, patch.Offset);
        return stored.AsSpan(0, read).SequenceEqual(patch.Bytes);
    }

    private static byte[] HeaderOf(uint family)
    {
        var header = new ByteWriter();
        header.Fixed32(MagicNumber);
        header.Fixed32(FormatVersion);
        header.Fixed32(family);
        header.Byte(NoTtl);
        header.Byte(Lz4);
        WriteNoExpiry(header);
        return header.ToArray();
    }

    private static byte[] FooterOf(long records)
    {
        var footer = new ByteWriter();
        footer.Fixed32(MagicNumber);
        footer.Fixed64((ulong)records);
        WriteNoExpiry(footer);
        var crc = ~footer.ToArray().Aggregate(uint.MaxValue, BitOperations.Crc32C);
        footer.Fixed32(BitOperations.RotateRight(crc, 15) + CrcMaskDelta);
        return footer.ToArray();
    }

    // The range of expiry times, which the store does not use.
    private static void WriteNoExpiry(ByteWriter to)
    {
        to.Fixed64(0);
        to.Fixed64(0);
    }
}
