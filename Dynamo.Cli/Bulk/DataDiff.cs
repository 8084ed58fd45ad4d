using Dynamo.Client.DataTypes;
using Dynamo.Core.DataTypes;

namespace Dynamo.Cli.Bulk;

internal static class DataDiff
{
    /// <summary>The single update that turns a data type's current value, if any, into the wanted one.</summary>
    public static DynamoUpdate Between(DynamoData? current, DynamoData wanted) => wanted switch
    {
        CounterData counter => Increment((Int128)counter.Value - ((current as CounterData)?.Value ?? 0)),
        SetData set => Set(current as SetData, set),
        RegisterData register => DynamoUpdate.Assign(register.Value.GetValueOrDefault()),
        FlagData flag => DynamoUpdate.Switch(flag.IsOn),
        _ => Map(current as MapData, (MapData)wanted),
    };

    /// <summary>False if applying the update for this value twice would count twice.</summary>
    public static bool IsIdempotent(DynamoData data) =>
        data is MapData map ? map.Fields.Values.All(IsIdempotent) : data is not CounterData;

    private static DynamoUpdate Increment(Int128 by) => by >= long.MinValue && by <= long.MaxValue
        ? DynamoUpdate.Increment((long)by)
        : throw new BadRecordException("the difference to the stored counter exceeds 64 bits: delete the key first");

    private static DynamoUpdate Set(SetData? current, SetData wanted) => DynamoUpdate.Change(
        wanted.Elements,
        current?.Elements.ExceptBy(wanted.Elements.Select(e => new ByteString(e)), e => new ByteString(e)) ?? []);

    private static DynamoUpdate Map(MapData? current, MapData wanted) => DynamoUpdate.Map(
        wanted.Fields.Select(field =>
            KeyValuePair.Create(field.Key.Name, Between(current?.Fields.GetValueOrDefault(field.Key), field.Value))),
        current?.Fields.Keys.Except(wanted.Fields.Keys));
}
