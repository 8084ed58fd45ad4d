using Dynamo.Cli.Output;
using Dynamo.Client;

namespace Dynamo.Cli.Commands;

/// <summary>Prints the receipt of a write.</summary>
internal static class Receipt
{
    public static void Print(KeyName key, PutResult put, string done, bool asJson)
    {
        if (!asJson)
        {
            Console.Out.WriteLine($"{done}: {string.Join(", ", put.Took.Select(InWords))} took it, {put.W} needed");
            if (put.Condition is { } condition) Console.Out.WriteLine($"condition: {InWords(condition)}");
            if (put.Datacenters.Count > 0)
                Console.Out.WriteLine(TerminalText.Line($"also in: {string.Join(", ", put.Datacenters)}"));
            return;
        }
        JsonLine.Print(json =>
        {
            key.Write(json);
            json.WriteString("context", put.Context.ToString());
            if (put.Counter is { } counter) json.WriteNumber("counter", counter);
            json.WriteStartObject("receipt");
            json.WriteNumber("w", put.W);
            if (put.Datacenters.Count > 0) json.WriteStrings("datacenters", put.Datacenters);
            foreach (var line in json.Objects("took", put.Took))
            {
                json.WriteString("node", line.Node.Name);
                json.WriteString("as", Role(line));
                json.WriteBoolean("synced", line.IsSynced);
            }
            json.WriteEndObject();
            if (put.Condition is not { } condition) return;
            json.WriteStartObject("condition");
            json.WriteString("checkedBy", condition.By.Name);
            json.WriteBoolean("first", condition.IsFirst);
            json.WriteNumber("answered", condition.Answered);
            json.WriteEndObject();
        });
    }

    private static string InWords(ConditionReceipt condition) => condition.Answered == 0
        ? $"{condition.By} found an attempt that another node had checked, so a competing put may also have succeeded"
        : $"checked by {condition.By} against {condition.Answered} replica{(condition.Answered == 1 ? "" : "s")}; "
        + (condition.IsFirst ? "it is the key's first live replica, which serializes conditional puts"
            : "it is not the key's first live replica, so a competing put may also have succeeded");

    private static string Role(WriteReceipt line) => line.FallbackFor is { } primary ? $"fallback for {primary}" : "primary";

    private static string InWords(WriteReceipt line) => line.FallbackFor is { } primary ? $"{line.Node} (for {primary})" : line.Node.Name;
}
