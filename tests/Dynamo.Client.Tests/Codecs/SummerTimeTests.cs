using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>A local time in the hour that summer time skips comes back an hour later, as the same moment.</summary>
[Collection(nameof(Alone))]
public sealed class SummerTimeTests : IDisposable
{
    private static readonly DateTime Skipped = new(2027, 3, 28, 2, 30, 0, DateTimeKind.Local);

    private readonly string? _zone = Environment.GetEnvironmentVariable("TZ");

    public SummerTimeTests() => SetZone("Europe/Berlin");

    public void Dispose() => SetZone(_zone);

    [LinuxFact]
    public void Each_codec_stores_a_skipped_time()
    {
        var options = new JsonSerializerOptions { Converters = { new RoundTripConverter() } };
        IDynamoCodec<Trial>[] codecs =
        [
            DynamoCodec.Document<Trial>(),
            DynamoCodec.Document<Trial>(options),
            DynamoCodec.Document<Trial>(JsonSerializerOptions.Default, comparedByJson: [typeof(Trial)]),
        ];
        var trial = new Trial(Skipped, Skipped, [Skipped], new() { [Skipped] = 1 });

        Assert.True(TimeZoneInfo.Local.IsInvalidTime(Skipped));
        foreach (var codec in codecs)
        {
            var read = codec.Decode(codec.Encode(trial));
            DateTime[] times = [read.Ends, read.Converted, read.Reminders.Single()!.Value, read.Visits.Keys.Single()];
            Assert.All(times, time => Assert.Equal(Skipped.ToUniversalTime(), time.ToUniversalTime()));
        }
    }

    [LinuxFact]
    public void A_time_that_comes_back_as_another_moment_is_still_refused()
    {
        var options = new JsonSerializerOptions { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };
        var plan = new Plan { Ends = default };

        Assert.Throws<NotSupportedException>(() => DynamoCodec.Document<Plan>(options).Encode(plan));
    }

    [LinuxFact]
    public void A_converter_in_the_options_may_remove_itself_and_delegate()
    {
        var options = new JsonSerializerOptions { Converters = { new DelegatingConverter() } };
        var codec = DynamoCodec.Document<Plan>(options);

        Assert.Equal(Skipped.ToUniversalTime(), codec.Decode(codec.Encode(new())).Ends.ToUniversalTime());
    }

    private static void SetZone(string? zone)
    {
        Environment.SetEnvironmentVariable("TZ", zone);
        TimeZoneInfo.ClearCachedData();
    }

    private sealed record Trial(
        DateTime Ends,
        [property: JsonConverter(typeof(RoundTripConverter))] DateTime Converted,
        List<DateTime?> Reminders,
        Dictionary<DateTime, int> Visits);

    private sealed class Plan
    {
        public DateTime Ends { get; init; } = Skipped;
    }

    private sealed class DelegatingConverter : JsonConverter<DateTime>
    {
        public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<DateTime>(ref reader, WithoutThis(options));

        public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value, WithoutThis(options));

        private JsonSerializerOptions WithoutThis(JsonSerializerOptions options)
        {
            var copy = new JsonSerializerOptions(options);
            // Otherwise the call would recurse until the stack overflows.
            Assert.True(copy.Converters.Remove(this));
            return copy;
        }
    }

    private sealed class RoundTripConverter : JsonConverter<DateTime>
    {
        public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            DateTime.Parse(reader.GetString()!, CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind);

        public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString("O", CultureInfo.InvariantCulture));
    }
}
