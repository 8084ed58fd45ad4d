using System.Globalization;
using System.Numerics;
using System.Text.Json;

namespace Dynamo.Client.Tests;

/// <summary>The encodings are permanent: add vectors to docs/internals/sort-keys.json, and never change one.</summary>
public sealed class SortKeyTests
{
    private const int Samples = 2000;
    private static readonly string VectorFile = Path.Combine(AppContext.BaseDirectory, "sort-keys.json");
    private static readonly JsonElement Vectors = JsonElement.Parse(File.ReadAllBytes(VectorFile));
    private readonly Random _random = new(17);

    [Fact]
    public void Numbers_match_their_vectors() =>
        CheckVectors("numbers", number => DynamoSortKey.ParseNumber(number.GetString()!));

    [Fact]
    public void Times_match_their_vectors() => CheckVectors("times", time => DynamoSortKey.FromTime(time.GetDateTimeOffset()));

    [Fact]
    public void Tuples_match_their_vectors() => CheckVectors(
        "tuples", parts =>
            DynamoSortKey.FromParts(parts.EnumerateArray().Select(part => DynamoSortKey.FromText(part.GetString()!))));

    // The digits are those of (decimal)number on .NET 10.
    [Theory]
    [InlineData(19.99, "19.99")]
    [InlineData(0.1 + 0.2, "0.3")]
    [InlineData(-1.0 / 3, "-0.333333333333333")]
    [InlineData(123456789012345678.0, "123456789012346000")]
    [InlineData(1.2345678901234567e-20, "0.0000000000000000000123456789")]
    [InlineData(1e-30, "0")]
    [InlineData(-0.0, "0")]
    public void A_double_keeps_15_digits(double number, string digits) =>
        Assert.Equal(DynamoSortKey.ParseNumber(digits), DynamoSortKey.FromDouble(number));

    [Theory]
    [InlineData(19.99f, "19.99")]
    [InlineData(16777216f, "16777220")]
    [InlineData(-1f / 3, "-0.3333333")]
    public void A_float_keeps_7_digits(float number, string digits) =>
        Assert.Equal(DynamoSortKey.ParseNumber(digits), DynamoSortKey.FromSingle(number));

    [Theory]
    [InlineData(double.NaN)]
    [InlineData(double.NegativeInfinity)]
    [InlineData(8e28)]
    public void A_double_that_no_decimal_holds_is_refused(double number) =>
        Assert.Throws<DynamoBadRequestException>(() => DynamoSortKey.FromDouble(number));

    // Few distinct digits and exponents make equal numbers and shared prefixes common.
    [Fact]
    public void Numbers_sort_by_value_also_in_a_tuple()
    {
        var numbers = Draw(() => (
            Digits: _random.GetString("-+", 1) + _random.GetString("0019", _random.Next(1, _random.Next(2) == 0 ? 4 : 39)),
            Exponent: _random.Next(2) == 0 ? _random.Next(-2, 3) : _random.Next(-130, 126)))
            .Select(n => (
                Value: BigInteger.Parse(n.Digits, CultureInfo.InvariantCulture) * BigInteger.Pow(10, n.Exponent + 130),
                Key: DynamoSortKey.ParseNumber($"{n.Digits}E{n.Exponent}"))).ToArray();
        CheckOrder(numbers, (a, b) => a.Value.CompareTo(b.Value), number => number.Key);
        CheckOrder(numbers, (a, b) => a.Value.CompareTo(b.Value), number => DynamoSortKey.FromParts(number.Key, "z"));
    }

    [Fact]
    public void Decimals_sort_by_value_and_decode()
    {
        decimal[] numbers = [decimal.MinValue, 0, decimal.MaxValue, .. Draw(() => new decimal(
            _random.Next(), _random.Next(2), _random.Next(2), _random.Next(2) == 0, (byte)_random.Next(29)))];
        CheckOrder(numbers, decimal.Compare, DynamoSortKey.FromNumber);
        Assert.Equal(numbers, numbers.Select(number => DynamoSortKey.FromNumber(number).ToNumber()));
    }

    [Fact]
    public void Times_sort_by_instant_and_decode()
    {
        var times = Draw(() => DateTimeOffset.MinValue
            .AddTicks(TimeSpan.TicksPerDay + (_random.NextInt64(3_000_000 * TimeSpan.TicksPerDay) >> _random.Next(62)))
            .ToOffset(TimeSpan.FromHours(_random.Next(-14, 15))));
        CheckOrder(times, DateTimeOffset.Compare, DynamoSortKey.FromTime);
        Assert.Equal(times, times.Select(time => DynamoSortKey.FromTime(time).ToTime()));
    }

    [Fact]
    public void Tuples_sort_part_by_part_and_decode()
    {
        byte[] bytes = [0x00, 0x09, 0x0a, 0x1f, 0x20, 0x21, 0x22, 0x30, 0x7f, 0x80, 0xff];
        var tuples = Draw(() => Enumerable.Range(0, _random.Next(1, 4))
            .Select(_ => new DynamoSortKey(_random.GetItems(bytes, _random.Next(3)))).ToArray());
        CheckOrder(
            tuples, (a, b) => a.Zip(b, Compare).FirstOrDefault(order => order != 0, a.Length - b.Length),
            parts => DynamoSortKey.FromParts(parts));
        Assert.All(tuples, parts => Assert.Equal(parts, DynamoSortKey.FromParts(parts).ToParts()));
        foreach (var first in tuples.Take(20).Select(parts => parts[0]))
        {
            Assert.Equal(
                tuples.Where(parts => parts.Length > 1 && parts[0] == first),
                tuples.Where(parts =>
                    DynamoSortKey.FromParts(parts).Bytes.Span.StartsWith(DynamoSortKey.PrefixOfParts(first).Bytes.Span)));
        }
    }

    [Fact]
    public void A_key_of_another_encoding_does_not_decode()
    {
        Assert.Throws<FormatException>(() => DynamoSortKey.FromText("17").ToNumber());
        Assert.Throws<FormatException>(() => DynamoSortKey.FromText("2030-01-31").ToTime());
        Assert.All(["a!", "a!2", "a!zz"], text =>
            Assert.Throws<FormatException>(() => DynamoSortKey.FromText(text).ToParts()));
        Assert.Throws<OverflowException>(() => DynamoSortKey.ParseNumber("1E+100").ToNumber());
        Assert.Throws<DynamoBadRequestException>(() => DynamoSortKey.FromText("\ud800"));
    }

    private static int Compare(DynamoSortKey a, DynamoSortKey b) => a.Bytes.Span.SequenceCompareTo(b.Bytes.Span);

    private static T[] Draw<T>(Func<T> next) => [.. Enumerable.Range(0, Samples).Select(_ => next())];

    private static void CheckOrder<T>(T[] values, Comparison<T> natural, Func<T, DynamoSortKey> encode)
    {
        var sorted = values.Order(Comparer<T>.Create(natural)).ToArray();
        foreach (var (a, b) in sorted.Zip(sorted.Skip(1)))
            Assert.True(Math.Sign(natural(a, b)) == Math.Sign(Compare(encode(a), encode(b))), $"{encode(a)}, {encode(b)}");
    }

    private static void CheckVectors(string kind, Func<JsonElement, DynamoSortKey> encode)
    {
        var keys = new List<DynamoSortKey>();
        foreach (var vector in Vectors.GetProperty(kind).EnumerateArray())
        {
            if (vector[1].GetString() is not { } expected)
            {
                Assert.Throws<DynamoBadRequestException>(() => encode(vector[0]));
                continue;
            }
            keys.Add(encode(vector[0]));
            Assert.Equal(expected, keys[^1].ToString());
        }
        Assert.NotEmpty(keys);
        Assert.Equal(keys.Order(Comparer<DynamoSortKey>.Create(Compare)), keys);
    }
}
