using System.Numerics;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.RocksDb;

/// <summary>
/// RocksDB reads no record of a blob file whose footer is damaged. The footer follows from the manifest, so it can be
/// written again without parsing the file. RocksDB then verifies each record by its own checksum.
/// </summary>
internal static class BlobFooter
{
    private const int HeaderBytes = 30;
    private const uint MagicNumber = 0x00248f37;
    private const uint CrcMaskDelta = 0xa282ead8;

    /// <returns>Null: the footer is intact, or the file is missing or has another length than in the manifest.</returns>
    public static FilePatch? PatchFor(string folder, BlobFile blob)
    {
        var (footer, offset) = (Of(blob.Records), HeaderBytes + blob.Bytes);
        try
        {
            var path = Path.Combine(folder, blob.Name);
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            if (RandomAccess.GetLength(file) != offset + footer.Length) return null;
            var stored = new byte[footer.Length];
            RandomAccess.Read(file, stored, offset);
            return stored.AsSpan().SequenceEqual(footer) ? null : new FilePatch(blob.Name, offset, footer);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    private static byte[] Of(long records)
    {
        var footer = new ByteWriter();
        footer.Fixed32(MagicNumber);
        footer.Fixed64((ulong)records);
        // The range of expiry times, which the store does not use.
        footer.Fixed64(0);
        footer.Fixed64(0);
        var crc = ~footer.ToArray().Aggregate(uint.MaxValue, BitOperations.Crc32C);
        footer.Fixed32(BitOperations.RotateRight(crc, 15) + CrcMaskDelta);
        return footer.ToArray();
    }
}
