using System.Text.Json;
using Dynamo.Core.Buckets;
using Dynamo.Core.Patches;
using Dynamo.Http.Errors;

namespace Dynamo.Http.Admin;

/// <summary>Reads a change of a bucket's options. Its fields are those that a GET returns.</summary>
internal static class BucketOrder
{
    public const string Example = """{"ttlMs":3600000,"allowStale":true}""";

    public static string Fields { get; } =
        string.Join(", ", [.. BucketOption.All.Select(option => option.JsonName), "datacenters", "yes"]);

    /// <exception cref="ProblemException">A field is unknown, or has the wrong type.</exception>
    public static (BucketPatch Patch, bool IsConfirmed) Read(string bucket, Dictionary<string, JsonElement> body)
    {
        var (patch, isConfirmed) = (new BucketPatch(bucket), false);
        foreach (var (name, json) in body)
        {
            try
            {
                if (name == "yes") isConfirmed = json.GetBoolean();
                else if (name == "datacenters")
                    patch = patch with { Sites = [.. json.EnumerateArray().Select(of => of.GetString() ?? "")] };
                else patch = patch.With(OptionOf(name), ValueOf(OptionOf(name), json));
            }
            catch (Exception e) when (e is InvalidOperationException or FormatException or OverflowException)
            {
                throw new ProblemException(400, $"{name}: must be {Expected(name)}", name, Expected(name));
            }
        }
        return patch.IsEmpty
            ? throw new ProblemException(400, $"the body has no option: expected {Example}", "body", Example)
            : (patch, isConfirmed);
    }

    private static BucketOption OptionOf(string name) => BucketOption.All.FirstOrDefault(option => option.JsonName == name)
        ?? throw new ProblemException(400, $"{name}: unknown field; allowed: {Fields}", name, Fields);

    private static long ValueOf(BucketOption option, JsonElement json) => option.Type switch
    {
        OptionType.Switch => json.GetBoolean() ? 1 : 0,
        OptionType.Conflicts =>
            (long)Enum.GetValues<ConflictMode>().First(mode => json.ValueEquals(ConflictWords.Of(mode))),
        _ => checked((long)json.GetUInt64()),
    };

    private static string Expected(string name) => name == "datacenters" ? "a list of names, or an empty one for all"
        : (name == "yes" ? OptionType.Switch : OptionOf(name).Type) switch
        {
            OptionType.Switch => "true or false",
            OptionType.Conflicts => string.Join(" or ", ConflictWords.All.Select(known => known.Word)),
            OptionType.Number => "a whole number from 0",
            _ => "a whole number of milliseconds, or 0 for none",
        };
}
