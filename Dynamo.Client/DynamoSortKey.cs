using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Dynamo.Client.Syntax;
using Dynamo.Core.Ring;

namespace Dynamo.Client;

/// <summary>
/// Orders the items of a collection: any bytes, compared as unsigned. The factory methods encode numbers, times and
/// tuples as text that sorts in their natural order (docs/use/queries.md). The encodings never change.
/// </summary>
[JsonConverter(typeof(DynamoSortKeyJsonConverter))]
public readonly record struct DynamoSortKey
{
    /// <summary>Creates a sort key of bytes.</summary>
    /// <param name="bytes">They are not copied. An item needs at least 1 byte.</param>
    public DynamoSortKey(ReadOnlyMemory<byte> bytes) => Bytes = bytes;

    /// <summary>The bytes that are compared.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <inheritdoc cref="FromText"/>
    public static implicit operator DynamoSortKey(string text) => FromText(text);

    /// <summary>Text as UTF-8, which sorts by code point.</summary>
    /// <exception cref="DynamoBadRequestException">The text is not valid Unicode.</exception>
    public static DynamoSortKey FromText(string text) => new(DynamoKey.Utf8Of(text, "sort key"));

    /// <summary>A number that sorts by its value. 1.0 and 1 give the same key.</summary>
    public static DynamoSortKey FromNumber(decimal number) => ParseNumber(number.ToString(CultureInfo.InvariantCulture));

    /// <summary>
    /// A number rounded to 15 significant digits and at most 28 places, so that 19.99 gives the key of 19.99m. Up to
    /// .NET 10, a cast to decimal gave these digits. Since .NET 11 it keeps more, and so gives another key.
    /// </summary>
    /// <exception cref="DynamoBadRequestException">The number is NaN, or beyond the range of a decimal.</exception>
    public static DynamoSortKey FromDouble(double number) => FromFloat(number, FloatDigits.OfDouble);

    /// <summary>As <see cref="FromDouble"/>, with 7 significant digits.</summary>
    /// <inheritdoc cref="FromDouble" path="/exception"/>
    public static DynamoSortKey FromSingle(float number) => FromFloat(number, FloatDigits.OfSingle);

    /// <summary>As <see cref="FromNumber"/>, for any precision, such as "-12.5" or "1.2E+100".</summary>
    /// <exception cref="DynamoBadRequestException">The text is no number, or its exponent is beyond ±499.</exception>
    public static DynamoSortKey ParseNumber(string number) => SortKeyFormat.EncodeNumber(number)
        ?? throw DynamoBadRequestException.Of(
            new($"'{number}' is not a decimal number with an exponent within ±499", "sort"));

    /// <summary>A time in UTC, such as 2030-01-31T09:30:00.0000000Z.</summary>
    public static DynamoSortKey FromTime(DateTimeOffset time) => SortKeyFormat.EncodeTime(time);

    /// <summary>A tuple, which sorts by its first part, then by its second, and so on.</summary>
    public static DynamoSortKey FromParts(params IEnumerable<DynamoSortKey> parts) =>
        new(SortKeyFormat.Join([.. parts.Select(part => part.Bytes)]));

    /// <summary>The prefix of all longer tuples that begin with these parts.</summary>
    public static DynamoSortKey PrefixOfParts(params IEnumerable<DynamoSortKey> parts) => FromParts(parts.Append(default));

    /// <summary>The reverse of <see cref="FromParts"/>.</summary>
    /// <exception cref="FormatException">The key is no tuple.</exception>
    public IReadOnlyList<DynamoSortKey> ToParts() =>
        SortKeyFormat.TrySplit(Bytes.Span)?.ConvertAll(part => new DynamoSortKey(part))
        ?? throw new FormatException("the sort key has a malformed escape");

    /// <summary>The reverse of <see cref="FromNumber"/>. It rounds to the 28 digits and places of a decimal.</summary>
    /// <exception cref="FormatException">The key is no number.</exception>
    /// <exception cref="OverflowException">The number is beyond the range of a decimal.</exception>
    public decimal ToNumber() => decimal.Parse(ToScientific(), NumberStyles.Float, CultureInfo.InvariantCulture);

    /// <summary>The reverse of <see cref="ParseNumber"/>, with all digits.</summary>
    /// <exception cref="FormatException">The key is no number.</exception>
    internal string ToScientific() => SortKeyFormat.DecodeNumber(ToString());

    /// <summary>The reverse of <see cref="FromTime"/>.</summary>
    /// <exception cref="FormatException">The key is no time.</exception>
    public DateTimeOffset ToTime() =>
        DateTimeOffset.ParseExact(
            ToString(), SortKeyFormat.TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);

    /// <inheritdoc/>
    public bool Equals(DynamoSortKey other) => Bytes.Span.SequenceEqual(other.Bytes.Span);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        var hash = default(HashCode);
        hash.AddBytes(Bytes.Span);
        return hash.ToHashCode();
    }

    /// <summary>The key as text if it is valid UTF-8, and otherwise as hex after "0x".</summary>
    public override string ToString() => System.Text.Unicode.Utf8.IsValid(Bytes.Span)
        ? Encoding.UTF8.GetString(Bytes.Span) : $"0x{Convert.ToHexStringLower(Bytes.Span)}";

    private static DynamoSortKey FromFloat(double number, int digits)
    {
        if (FloatDigits.Round(number, digits) is { } rounded) return ParseNumber(rounded);
        var shown = number.ToString(CultureInfo.InvariantCulture);
        throw DynamoBadRequestException.Of(
            new($"{shown} is not within the range of a decimal: encode a larger number by {nameof(ParseNumber)}", "sort"));
    }
}

/// <summary>Writes a <see cref="DynamoSortKey"/> as base64, as the bytes of a <see cref="DynamoKey"/> are.</summary>
public sealed class DynamoSortKeyJsonConverter : JsonConverter<DynamoSortKey>
{
    /// <inheritdoc/>
    public override DynamoSortKey Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        new(reader.GetBytesFromBase64());

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, DynamoSortKey value, JsonSerializerOptions options) =>
        writer.WriteBase64StringValue(value.Bytes.Span);
}
