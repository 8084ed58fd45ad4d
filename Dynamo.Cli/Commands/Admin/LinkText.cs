using System.Globalization;
using System.Text.Json;
using Dynamo.Cli.Output;
using Dynamo.Client.Admin;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>The state of links, as lines and as JSON.</summary>
internal static class LinkText
{
    /// <summary>Rounded down, so that the promise holds.</summary>
    public static string Of(DateTimeOffset point) =>
        point.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public static string StateOf(LinkInfo link) => TerminalText.Line(
        $"link to {link.Name}: {link.Failure ?? link.State}; "
        + $"{Human.Bytes(link.WireBytes)} sent, {Human.Bytes(link.BacklogBytes)} of journal to go"
        + (link is { Failure: null, WaitsFor: { } obstacle } ? $"; {obstacle}" : ""));

    public static void Print(DatacenterInfo here)
    {
        foreach (var link in here.Links)
        {
            Console.Out.WriteLine(StateOf(link));
            Console.Out.WriteLine(Point(here.Name, link.Name, link.RecoveryPoint, link.Lag));
            Console.Out.WriteLine(Point(link.Name, here.Name, link.ReceivedUpTo, link.ReceivedLag));
        }
    }

    public static void WriteLinks(this Utf8JsonWriter json, DatacenterInfo here)
    {
        json.WriteBoolean("seeding", here.IsSeeding);
        json.WriteStrings("seedingBuckets", here.SeedingBuckets);
        json.WriteStrings("lostBuckets", here.LostBuckets);
        json.WriteBoolean("givenUp", here.IsGivenUp);
        json.WriteBoolean("held", here.IsHeld);
        foreach (var link in json.Objects("links", here.Links))
        {
            json.WriteString("datacenter", link.Name);
            json.WriteBoolean("seeding", link.IsSeeding);
            json.WriteBoolean("comparing", link.IsComparing);
            json.WriteString("failure", link.Failure);
            json.WriteString("recoveryPoint", link.RecoveryPoint is { } sent ? Of(sent) : null);
            json.WriteString("receivedUpTo", link.ReceivedUpTo is { } received ? Of(received) : null);
            if (link.Lag is { } lag) json.WriteNumber("lagMs", (long)lag.TotalMilliseconds);
            else json.WriteNull("lagMs");
            json.WriteNumber("backlogBytes", link.BacklogBytes);
            json.WriteNumber("wireBytes", link.WireBytes);
            json.WriteString("state", link.State);
            json.WriteString("waitsFor", link.WaitsFor);
        }
    }

    private static string Point(string from, string to, DateTimeOffset? point, TimeSpan? lag) => TerminalText.Line(
        point is not { } time ? $"  no recovery point of {from} in {to} yet"
        : $"  everything acknowledged in {from} before {Of(time)} is in {to}"
            + (lag is { } age ? $" ({age.TotalSeconds:0.0} s ago)" : ""));
}
