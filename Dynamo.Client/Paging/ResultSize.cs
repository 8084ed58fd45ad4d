using Dynamo.Client.DataTypes;

namespace Dynamo.Client.Paging;

/// <summary>Estimates the bytes of memory that the result of a get holds.</summary>
internal static class ResultSize
{
    private const int ElementBytes = 32;

    public static int Of(GetResult got)
    {
        var bytes = ElementBytes;
        for (var i = 0; i < got.Values.Count; i++) bytes += ElementBytes + got.Values[i].Length;
        for (var i = 0; i < got.Data.Count; i++) bytes += Of(got.Data[i]);
        return bytes;
    }

    private static int Of(DynamoData data) => ElementBytes + data switch
    {
        SetData set => set.Elements.Sum(element => ElementBytes + element.Length),
        RegisterData register => register.Value?.Length ?? 0,
        MapData map => map.Fields.Sum(field => field.Key.Name.Length + Of(field.Value)),
        _ => 0,
    };
}
