using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;

namespace Dynamo.Client.Typed;

/// <summary>Turns values into the bytes that the store keeps, and back.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
public interface IDynamoCodec<T>
{
    /// <summary>The media type that puts store, unless their settings name one; null: none.</summary>
    string? ContentType => null;

    /// <summary>The bytes of a value.</summary>
    /// <remarks>
    /// The bucket copies them at once, on the same thread, so the codec may reuse a buffer. This method may run on several
    /// threads at the same time, so each thread needs its own buffer.
    /// </remarks>
    ReadOnlyMemory<byte> Encode(T value);

    /// <summary>The value of bytes that <see cref="Encode"/> made, maybe in a former version of the program.</summary>
    /// <exception cref="FormatException">The bytes are no value of this type.</exception>
    T Decode(ReadOnlyMemory<byte> bytes);
}

/// <summary>The codecs that most programs need.</summary>
public static class DynamoCodec
{
    private const string ComparesFields = "Uses reflection to compare each written value with its copy.";

    /// <summary>Text, as UTF-8.</summary>
    public static IDynamoCodec<string> Text { get; } = new TextCodec();

    /// <summary>Bytes, as they are.</summary>
    public static IDynamoCodec<byte[]> Bytes { get; } = new BytesCodec();

    /// <summary>
    /// JSON as System.Text.Json reads and writes it, with camelCase names, stored as application/json. Whatever a read
    /// would not restore is refused.
    /// </summary>
    /// <remarks>
    /// Members with a setter, which may be private, or a constructor parameter are stored. Mark a member that follows
    /// from the others with <see cref="DerivedAttribute"/>. Each write reads its own bytes back and compares the copy with
    /// the value field by field. If they differ, it throws <see cref="NotSupportedException"/> and stores nothing.
    /// Reads accept names in any case, and numbers in quotes. An unknown field is kept if its type has a
    /// [JsonExtensionData] property, and fails the read otherwise.
    /// </remarks>
    /// <typeparam name="T">The type of the values.</typeparam>
    /// <exception cref="NotSupportedException">
    /// A read could not restore the type. The message lists each fault and its cure.
    /// </exception>
    [RequiresUnreferencedCode(ComparesFields)]
    [RequiresDynamicCode(ComparesFields)]
    public static IDynamoCodec<T> Document<T>() => DocumentCodec<T>.Of(JsonSerializerOptions.Default);

    /// <inheritdoc cref="Document{T}()"/>
    /// <param name="options">
    /// Their converters, naming policy and type resolver apply. They become read-only. Reuse one instance, since each new
    /// one is slow at first.
    /// </param>
    [RequiresUnreferencedCode(ComparesFields)]
    [RequiresDynamicCode(ComparesFields)]
    public static IDynamoCodec<T> Document<T>(JsonSerializerOptions options) => DocumentCodec<T>.Of(ReadOnly(options));

    /// <inheritdoc cref="Document{T}(JsonSerializerOptions)"/>
    /// <param name="options">As in the other overload. <see cref="JsonSerializerOptions.Default"/> will do.</param>
    /// <param name="comparedByJson">
    /// Types whose JSON is all that must be stored, such as a package's value objects that cache their hashes. A write
    /// accepts an instance whose JSON comes back equal, and so does not notice the loss of other state. A type also
    /// stands for those that derive from it, and may be a generic definition.
    /// </param>
    [RequiresUnreferencedCode(ComparesFields)]
    [RequiresDynamicCode(ComparesFields)]
    public static IDynamoCodec<T> Document<T>(JsonSerializerOptions options, IEnumerable<Type> comparedByJson)
    {
        ArgumentNullException.ThrowIfNull(comparedByJson);
        return DocumentCodec<T>.Of(ReadOnly(options)).ComparingByJson([.. comparedByJson]);
    }

    /// <summary>
    /// A copy of a document codec whose updates may store a field under the codec's spelling of its name, such as
    /// <c>email</c> for a stored <c>Email</c>. Other codecs refuse that, because other readers may then miss the field.
    /// </summary>
    /// <remarks>An update is still refused if a declared index reads the field by its stored name.</remarks>
    /// <param name="codec">The result of <see cref="Document{T}()"/>.</param>
    /// <typeparam name="T">The type of the values.</typeparam>
    /// <exception cref="ArgumentException">The codec is of another kind.</exception>
    public static IDynamoCodec<T> AllowRespelling<T>(this IDynamoCodec<T> codec) => codec is DocumentCodec<T> document
        ? document.Respelling()
        : throw new ArgumentException("only the codec of DynamoCodec.Document respells names", nameof(codec));

    /// <summary>Whether the codec is one of this package that returns a new array for each value.</summary>
    internal static bool MakesOwnBytes<T>(IDynamoCodec<T> codec) => codec is DocumentCodec<T> or TextCodec;

    [RequiresUnreferencedCode(ComparesFields)]
    [RequiresDynamicCode(ComparesFields)]
    private static JsonSerializerOptions ReadOnly(JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.MakeReadOnly(populateMissingResolver: true);
        return options;
    }

    private sealed class TextCodec : IDynamoCodec<string>
    {
        private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

        public ReadOnlyMemory<byte> Encode(string value) => Strict.GetBytes(value);

        public string Decode(ReadOnlyMemory<byte> bytes)
        {
            try
            {
                return Strict.GetString(bytes.Span);
            }
            catch (DecoderFallbackException e)
            {
                throw new FormatException("the value is not UTF-8 text", e);
            }
        }
    }

    private sealed class BytesCodec : IDynamoCodec<byte[]>
    {
        public ReadOnlyMemory<byte> Encode(byte[] value) => value;

        public byte[] Decode(ReadOnlyMemory<byte> bytes) => bytes.ToArray();
    }
}
