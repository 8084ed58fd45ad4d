namespace Dynamo.Cli.Input;

/// <summary>
/// The content of a compressed file. A decompressor takes a frame with a damaged header for the end of its data, so this
/// stream fails if any bytes are left then.
/// </summary>
internal sealed class CompressedInput : PeekStream
{
    private readonly Source _source;

    public CompressedInput(Stream file, Compression format)
        : this(new Source(file), format)
    {
    }

    private CompressedInput(Source source, Compression format)
        : base(format.Decompress(source)) => _source = source;

    protected override int ReadInner(Span<byte> buffer, int atLeast)
    {
        try
        {
            var read = base.ReadInner(buffer, atLeast);
            if (read < atLeast && _source.HasRest) throw new InvalidDataException("Other bytes follow the compressed data.");
            return read;
        }
        catch (InvalidDataException e)
        {
            // A checksum comes after the records that it covers.
            throw new InvalidDataException($"the file is damaged, so import a whole copy over its records: {e.Message}", e);
        }
    }

    // A decompressor gives the bytes that it has not used back to a seekable stream.
    private sealed class Source(Stream file) : PeekStream(file)
    {
        private bool _wasRewound;

        public bool HasRest => _wasRewound || !Peek(1).IsEmpty;

        public override bool CanSeek => true;

        public override long Seek(long offset, SeekOrigin origin)
        {
            _wasRewound |= offset < 0;
            return Position + offset;
        }
    }
}
