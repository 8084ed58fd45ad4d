namespace Dynamo.Client.Syntax;

/// <summary>A number with its noun, for messages.</summary>
internal static class Plural
{
    public static string Keys(long count) => Of(count, "key", "keys");

    public static string Records(long count) => Of(count, "record", "records");

    public static string Of(long count, string singular, string plural) =>
        $"{count} {(count == 1 ? singular : plural)}";
}
