namespace Dynamo.Remoting;

/// <summary>The bytes of a file at one moment.</summary>
internal sealed record FileContent(string Path, byte[] Bytes)
{
    /// <summary>Decodes UTF-8, or the encoding that a byte order mark names.</summary>
    public string ToText()
    {
        using var reader = new StreamReader(new MemoryStream(Bytes));
        return reader.ReadToEnd();
    }
}
