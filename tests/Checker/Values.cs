using System.Text;
using Dynamo.Client.DataTypes;

namespace Dynamo.Tests.Checker;

/// <summary>Encodes the number of a write in its value, and decodes the writes that a get shows.</summary>
public static class Values
{
    /// <summary>A counter has one base-4 digit for each update, which tells how often the update counts.</summary>
    public const int MaxUpdates = 30;

    public static string Of(Operation put) => Text(put.Key, put.Number, put.Padding);

    public static long AmountOf(Operation update) => Amount(update.Number);

    public static DynamoUpdate UpdateOf(Operation o) =>
        o.KeepsTtl ? UpdateOf(o, o.Key.Kind).KeepTtl() : UpdateOf(o, o.Key.Kind);

    public static IEnumerable<KeyKind> Fields => [KeyKind.Counter, KeyKind.Set, KeyKind.Register, KeyKind.Flag];

    public static void Show(Operation get, IEnumerable<ReadOnlyMemory<byte>> values, IEnumerable<DynamoData> data) =>
        get.Shown =
        [
            .. values.Select(value => NumberOf(get.Key, Encoding.UTF8.GetString(value.Span))),
            .. data.SelectMany(value => NumbersOf(get, value)),
        ];

    public static int NumberOf(Key key, string value) =>
        value.Split(' ') is [_, var text, var padding] && int.TryParse(text, out var number)
        && value == Text(key, number, padding.Length) ? number : -1;

    public static List<int> NumbersOf(long sum)
    {
        var numbers = new List<int>();
        for (var number = 1; number <= MaxUpdates; number++)
            for (; (sum >> (2 * number) & 3) != 0; sum -= Amount(number)) numbers.Add(number);
        return sum == 0 ? numbers : [-1];
    }

    /// <param name="field">Decodes the map's field of a kind.</param>
    public static int[] NumbersOfMap(Operation get, Func<KeyKind, IEnumerable<int>> field)
    {
        int[] added = [.. field(KeyKind.Set).Order()], counted = [.. field(KeyKind.Counter)];
        get.IsTorn = !added.SequenceEqual(counted.Distinct())
            || (added.Length > 0 && !(field(KeyKind.Flag).Any() && field(KeyKind.Register).Any(added.Contains)));
        return [.. added, .. added.Where(number => counted.Count(number.Equals) > 1)];
    }

    private static IEnumerable<int> NumbersOf(Operation get, DynamoData data) => data switch
    {
        CounterData counter => NumbersOf(counter.Value),
        SetData set => set.Texts.Select(int.Parse),
        RegisterData { Text: { } text } => [int.Parse(text)],
        FlagData { IsOn: true } => [0],
        MapData map => NumbersOfMap(
            get, kind => map.Fields.Where(f => f.Key.Name == $"{kind}").SelectMany(f => NumbersOf(get, f.Value))),
        _ => [],
    };

    private static DynamoUpdate UpdateOf(Operation o, KeyKind kind) => (kind, o.Verb) switch
    {
        (KeyKind.Counter, _) => DynamoUpdate.Increment(AmountOf(o)),
        (KeyKind.Set, Verb.Update) => DynamoUpdate.Add($"{o.Number}"),
        (KeyKind.Set, _) => DynamoUpdate.Remove($"{o.Saw[0]}"),
        (KeyKind.Register, _) => DynamoUpdate.Assign($"{o.Number}"),
        (KeyKind.Flag, _) => DynamoUpdate.Switch(o.Verb == Verb.Update),
        (_, Verb.Update) => DynamoUpdate.Map(Fields.ToDictionary(field => $"{field}", field => UpdateOf(o, field))),
        _ => DynamoUpdate.Map([], Fields.Select(f => new DynamoField($"{f}", Enum.Parse<DynamoFieldType>($"{f}")))),
    };

    private static string Text(Key key, int number, int padding) =>
        $"{key.Name} {number} {new string((char)('a' + (number % 26)), padding)}";

    // Every third update is a decrement.
    private static long Amount(int number) => (number % 3 == 0 ? -1L : 1L) << (2 * number);
}
