using Dynamo.Core.Access;
using Dynamo.Http.Requests;

namespace Dynamo.Http.Access;

/// <summary>The right that each route needs of a confined token.</summary>
internal static class RouteRights
{
    /// <param name="route">The operation's id.</param>
    /// <returns>Null: the request is allowed. A route that is not listed here is refused.</returns>
    public static string? WhyNot(string route, PathNames? names, Rights rights)
    {
        return route switch
        {
            "getKey" or "batchGet" or "listKeys" or "queryCollection" or "watchBucket" or "findByIndex" or "listIndexes"
                or "totalCollection" or "totalByIndex"
                or "getCounter" or "getSet" or "getRegister" or "getFlag" or "getMap" => Needs(AccessRight.Read),
            "putKey" or "deleteKey" or "deleteItems" or "batchPut"
                or "updateCounter" or "updateSet" or "updateRegister" or "updateFlag" or "updateMap" =>
                    Needs(AccessRight.Write),
            // Its response has only the caller's buckets.
            "listBuckets" => null,
            "getMetrics" => rights.WhyNotMetrics,
            _ => rights.Refuse(route),
        };

        string? Needs(AccessRight right) => names is { Bucket: { } bucket }
            ? rights.WhyNot(right, bucket, names.Key.GetValueOrDefault().Span) : rights.Refuse("a path without a bucket");
    }
}
