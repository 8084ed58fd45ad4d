namespace Dynamo.Core.Storage;

/// <summary>An own record as it is stored. Its bytes are valid until the thread's next read of a store.</summary>
internal readonly ref struct EncodedRecord(ulong digest, ReadOnlySpan<byte> bytes)
{
    /// <summary>0: the key has no record.</summary>
    public ulong Digest { get; } = digest;

    /// <summary>For <see cref="Versioning.VersionCodec"/>. Empty: the key has no record.</summary>
    public ReadOnlySpan<byte> Bytes { get; } = bytes;
}
