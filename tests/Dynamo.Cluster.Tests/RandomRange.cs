using System.Globalization;
using Dynamo.Client;

namespace Dynamo.Cluster.Tests;

/// <summary>A collection of numbers or times, and one bound, each in one of the notations that people use.</summary>
/// <param name="Items">In the order of their values.</param>
/// <param name="Field">from, above, to or below.</param>
/// <param name="Text">The bound as a command or a URL has it.</param>
/// <param name="Type">Its sort type; null: none is named.</param>
/// <param name="Bound">The bound as a .NET program has it.</param>
/// <param name="Selected">The indexes of the items within the bound; null: it is no value of their kind.</param>
/// <param name="MayBeRefused">The bound is not in the encoding of the items.</param>
internal sealed record RandomRange(
    DynamoSortKey[] Items, string Field, string Text, string? Type, DynamoSortKey Bound, int[]? Selected, bool MayBeRefused)
{
    private static readonly DateTimeOffset Midnight = new(2030, 6, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly string[] Fields = ["from", "above", "to", "below"];
    private static readonly string[] Durations = ["90", "900", "3600", "7200", "86400", "90d"];
    private static readonly string[] TimeFormats = ["yyyy-MM-ddTHH:mm:ss.FFFFFFFZ", "yyyy-MM-ddTHH:mm:ss.fffZ", "yyyy-MM-dd HH:mm:ss.FF"];

    // Few values make bounds meet items, and the steps differ in their digits.
    private static readonly decimal[] Numbers = [-100, -12.5m, -9, 0, 0.25m, 5, 9, 10, 50, 100, 3600];
    private static readonly decimal[] Seconds = [-86400, -0.5m, 0, 0.25m, 1, 3600, 32400, 32400.5m, 86400, 30 * 86400];

    /// <summary>The items are text, such as Unix times. Only a named type or a delete shows that a bound does not fit.</summary>
    public bool HasPlainItems { get; private init; }

    public static RandomRange Draw(Random random)
    {
        var isTime = random.Next(2) == 0;
        var domain = isTime ? Seconds : Numbers;
        decimal[] values = [.. random.GetItems(domain, random.Next(1, 6)).Distinct().Order()];
        var (field, limit) = (Pick(Fields), Pick(domain));
        int[] selected = [.. Enumerable.Range(0, values.Length).Where(i => IsWithin(values[i], field, limit))];
        var text = isTime ? Spell(TimeOf(limit)) : limit.ToString(Pick(["G", "0.00", "E3"]), CultureInfo.InvariantCulture);
        var type = isTime ? "time" : "number";
        var typed = new RandomRange([.. values.Select(Encode)], field, text, type, Encode(limit), selected, MayBeRefused: false);
        return random.Next(6) switch
        {
            0 or 1 => typed,
            2 => typed with { Text = $"{typed.Bound}", Type = null },
            3 => typed with { Type = null, Bound = text, MayBeRefused = true },
            4 when isTime => AsDuration(Pick(Durations)),
            _ => typed with { Items = [.. values.Select(AsPlainText)], HasPlainItems = true, MayBeRefused = true },
        };

        T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];

        DynamoSortKey Encode(decimal value) => isTime ? DynamoSortKey.FromTime(TimeOf(value)) : DynamoSortKey.FromNumber(value);

        DynamoSortKey AsPlainText(decimal value) =>
            (isTime ? Midnight.ToUnixTimeSeconds() + value : value).ToString(CultureInfo.InvariantCulture);

        RandomRange AsDuration(string duration) =>
            typed with { Text = duration, Type = null, Bound = duration, Selected = null, MayBeRefused = true };

        string Spell(DateTimeOffset time) => random.Next(3) switch
        {
            0 when time.TimeOfDay == TimeSpan.Zero => time.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
            1 => time.ToOffset(TimeSpan.FromHours(Pick([-5, 2]))).ToString("O", CultureInfo.InvariantCulture),
            _ => time.ToString(Pick(TimeFormats), CultureInfo.InvariantCulture),
        };
    }

    public DynamoQuery QueryOf(DynamoKey collection) => Field switch
    {
        "from" => new(collection) { From = Bound },
        "above" => new(collection) { Above = Bound },
        "to" => new(collection) { To = Bound },
        _ => new(collection) { Below = Bound },
    };

    public override string ToString() => $"{Field} '{Text}' as {Type ?? "no type"} on [{string.Join(", ", Items)}]";

    private static DateTimeOffset TimeOf(decimal seconds) => Midnight.AddTicks((long)(seconds * TimeSpan.TicksPerSecond));

    private static bool IsWithin(decimal value, string field, decimal limit) => field switch
    {
        "from" => value >= limit,
        "above" => value > limit,
        "to" => value <= limit,
        _ => value < limit,
    };
}
