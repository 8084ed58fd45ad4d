using System.Text.Json.Nodes;
using Dynamo.Client.Admin;
using Dynamo.Core.Patches;

namespace Dynamo.Client.Documents;

/// <summary>The JSON of <c>GET /admin/buckets/{bucket}</c> and <c>dynamo admin bucket</c>.</summary>
internal static class BucketDocument
{
    public static JsonObject Of(string bucket, ChangedBucket result, IReadOnlyList<string> sites)
    {
        var json = new JsonObject { ["bucket"] = bucket, ["version"] = result.Version };
        foreach (var option in BucketOption.Fields) json[option.JsonName] = ValueOf(option, option.Get(result.Options));
        if (result.Unreached.Count > 0)
            json["unreached"] = new JsonArray([.. result.Unreached.Select(node => (JsonNode)node.Name)]);
        if (sites.Count > 0) json["datacenters"] = new JsonArray([.. sites.Select(site => (JsonNode)site)]);
        foreach (var (option, value) in RegisterOption.InForce(result.State, bucket))
            json[option.JsonName] = ValueOf(option, value);
        return json;
    }

    private static JsonNode ValueOf(BucketOption option, long value) => option.Type switch
    {
        OptionType.Switch => value != 0,
        OptionType.Conflicts => option.Format(value),
        _ => value,
    };
}
