using Dynamo.Bench.Load;
using Dynamo.Bench.Product;

namespace Dynamo.Bench.WarmUp;

/// <summary>One kind of request by one protocol.</summary>
/// <param name="Id">Its name in `--loads`.</param>
internal sealed record CurveLoad(string Id, string Title, Operation Operation, bool IsHttp)
{
    public static IReadOnlyList<CurveLoad> All { get; } =
    [
        new("get", "Gets by the .NET client", Operation.Get, IsHttp: false),
        new("put", "Puts by the .NET client", Operation.Put, IsHttp: false),
        new("http-get", "Gets over HTTP", Operation.Get, IsHttp: true),
        new("http-put", "Puts over HTTP", Operation.Put, IsHttp: true),
    ];

    public Task<ITarget> ConnectAsync(string[] contacts) =>
        IsHttp ? HttpTarget.ConnectAsync(contacts) : DynamoTarget.ConnectAsync(contacts);
}
