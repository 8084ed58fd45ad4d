using System.Collections.Immutable;

namespace Dynamo.Http.Routing;

/// <summary>The names in paths.</summary>
internal static class Names
{
    public static readonly RouteParameter Bucket = new("bucket", ParameterPlace.Path, typeof(string), "The bucket, percent-encoded: 1 to 64 bytes of UTF-8.");

    public static readonly ImmutableArray<RouteParameter> Key =
        [Bucket, new("key", ParameterPlace.Path, typeof(string), "The key: any bytes but zero, percent-encoded (a slash is %2F); from 1 byte to dynamo.limits.key-bytes, 1 KiB.")];

    private static readonly RouteParameter Sort = new(
        "sort", ParameterPlace.Query, typeof(string),
        "The sort key of an item: at least 1 byte, percent-encoded (a plus sign is %2B). "
        + "dynamo.limits.key-bytes bounds it together with the key. Default: the plain key.");

    public static readonly RouteParameter SortType = new(
        "sort-type", ParameterPlace.Query, typeof(string),
        "How sort keys and bounds are written: text (default), hex, number, or time (2030-01-31T09:30:00Z). "
        + "Items in the response then have `sortValue`. For a tuple, repeat this parameter, and `sort` or each bound, per part.");

    /// <summary>What makes a key an item.</summary>
    public static readonly ImmutableArray<RouteParameter> Item = [Sort, SortType];

    public static readonly ImmutableArray<RouteParameter> Index =
    [
        Bucket,
        new("index", ParameterPlace.Path, typeof(string), "The index: 1 to 64 of a-z, A-Z, 0-9, '-', '_' and '.'.")
    ];

    /// <summary>A plain key, or an item.</summary>
    public static readonly ImmutableArray<RouteParameter> KeyOrItem = [.. Key, .. Item];
}
