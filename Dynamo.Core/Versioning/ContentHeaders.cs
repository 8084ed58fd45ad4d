using Dynamo.Core.Wire;

namespace Dynamo.Core.Versioning;

/// <summary>The media type and content coding of a value. The store never interprets them.</summary>
internal sealed record ContentHeaders
{
    public const int MaxLength = 255;

    private ContentHeaders(string type, string encoding) =>
        (Type, Encoding) = (type.Length == 0 ? null : type, encoding.Length == 0 ? null : encoding);

    public string? Type { get; }

    public string? Encoding { get; }

    /// <summary>Upper bound of the encoded size, in a message or in a version set.</summary>
    public int Bytes => 20 + (((Type?.Length ?? 0) + (Encoding?.Length ?? 0)) * 5 / 4);

    /// <summary>The arguments must pass <see cref="WhyNot"/>.</summary>
    /// <returns>Null if both are null or empty.</returns>
    public static ContentHeaders? Of(string? type, string? encoding) =>
        string.IsNullOrEmpty(type) && string.IsNullOrEmpty(encoding) ? null : new(type ?? "", encoding ?? "");

    /// <summary>Why the texts cannot be stored and later sent as HTTP headers, or null.</summary>
    public static string? WhyNot(string? type, string? encoding) => Check("type", type) ?? Check("encoding", encoding);

    public static void Write(ByteWriter to, ContentHeaders? content)
    {
        to.Text(content?.Type ?? "");
        to.Text(content?.Encoding ?? "");
    }

    public static ContentHeaders? Read(ref ByteReader from)
    {
        var (type, encoding) = (from.Text(), from.Text());
        return WhyNot(type, encoding) is { } reason ? throw new MalformedBytesException(reason) : Of(type, encoding);
    }

    private static string? Check(string name, ReadOnlySpan<char> text) =>
        text.Length > MaxLength ? $"the content {name} has {text.Length} characters: {MaxLength} is the limit"
        : text.ContainsAnyExceptInRange(' ', '~') ? $"the content {name} must be printable ASCII"
        : null;
}
