using System.Reflection;
using Dynamo.Client.Indexes;
using Dynamo.Client.Sessions;
using Dynamo.Client.Typed;
using Microsoft.Extensions.Caching.Distributed;

namespace Dynamo.Client.Tests.Rude;

/// <summary>The asynchronous calls of the public API. The rude caller finds them by reflection.</summary>
internal static class PublicCalls
{
    /// <summary>The calls that are not drawn, by type or by type and name, and why.</summary>
    public static readonly Dictionary<string, string> Excused = new()
    {
        ["DynamoAdmin"] = "It reads and writes no key for its caller.",
        ["DynamoSchema"] = "It sets up buckets.",
        ["DynamoIndex`1"] = "A function index is a background job. It writes through the drawn calls.",
        ["DynamoLedger`2"] = "It needs a document with a log. It makes the requests of UpdateIfAsync, gets, puts and queries.",
        ["DynamoLeases"] = "A lease is a background job. It writes through the drawn calls.",
        ["DynamoLease"] = "As DynamoLeases.",
        ["IFeedHandler`1"] = "The application implements it.",
        ["DynamoClient.ConnectAsync"] = "It makes the client.",
        ["DynamoClient.DisposeAsync"] = "It ends the client.",
    };

    private static readonly Type[] Receivers =
    [
        typeof(IDynamoClient), typeof(DynamoSession), typeof(DynamoBucket<byte[]>), typeof(DynamoCollection<byte[]>),
        typeof(DeclaredIndex), typeof(DeclaredIndex<byte[]>), typeof(IDistributedCache),
    ];

    public static IReadOnlyList<MethodInfo> Drawn { get; } =
    [
        .. Receivers.SelectMany(CallsOf).Concat(All().Where(call => call.IsStatic).Select(Closed))
            .Where(call => Receivers.Contains(ReceiverOf(call)) && call.GetParameters().All(Arguments.CanDraw))
            .OrderBy(call => $"{NameOf(call)} {call}", StringComparer.Ordinal),
    ];

    public static IEnumerable<MethodInfo> All() => typeof(DynamoClient).Assembly.GetExportedTypes().SelectMany(CallsOf);

    public static string NameOf(MethodInfo call) => $"{call.DeclaringType!.Name}.{call.Name}";

    /// <summary>The type that has the method, or that the method extends.</summary>
    public static Type? ReceiverOf(MethodInfo call) =>
        call.IsStatic ? call.GetParameters().FirstOrDefault()?.ParameterType : call.DeclaringType;

    public static bool IsDrawn(MethodInfo call) => Drawn.Any(drawn => drawn.HasSameMetadataDefinitionAs(call)
        || (call.DeclaringType == typeof(DynamoClient) && NameOf(drawn) == $"{nameof(IDynamoClient)}.{call.Name}"));

    public static bool IsExcused(MethodInfo call) =>
        Excused.ContainsKey(call.DeclaringType!.Name) || Excused.ContainsKey(NameOf(call));

    public static bool IsEnumeration(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IAsyncEnumerable<>);

    private static MethodInfo Closed(MethodInfo call) =>
        call.GetGenericArguments().Length == 1 ? call.MakeGenericMethod(typeof(byte[])) : call;

    private static IEnumerable<MethodInfo> CallsOf(Type type) => type
        .GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly)
        .Where(method => typeof(Task).IsAssignableFrom(method.ReturnType) || IsEnumeration(method.ReturnType)
            || method.ReturnType.Name.StartsWith(nameof(ValueTask), StringComparison.Ordinal));
}
