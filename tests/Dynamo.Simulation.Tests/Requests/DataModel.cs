using Dynamo.Client.DataTypes;
using Dynamo.Core.DataTypes;

namespace Dynamo.Simulation.Tests.Requests;

/// <summary>The sequential specification of a data type: plain variables, without dots or merges.</summary>
internal sealed class DataModel(DataKind kind)
{
    private static readonly DataKind[] FieldKinds = [DataKind.Counter, DataKind.Set, DataKind.Register, DataKind.Flag];
    private readonly SortedSet<string> _elements = [];
    private readonly Dictionary<DataKind, DataModel> _fields = [];
    private long _count;
    private string? _text;
    private bool _isOn;

    /// <summary>Draws an update and applies it to the model.</summary>
    public DynamoUpdate Next(Random random)
    {
        var number = random.Next(1, 4);
        switch (kind)
        {
            case DataKind.Counter:
                _count += number;
                return DynamoUpdate.Increment(number);
            case DataKind.Set when _elements.Remove($"{number}"): return DynamoUpdate.Remove($"{number}");
            case DataKind.Set:
                _elements.Add($"{number}");
                return DynamoUpdate.Add($"{number}");
            case DataKind.Register: return DynamoUpdate.Assign(_text = $"{random.Next()}");
            case DataKind.Flag: return DynamoUpdate.Switch(_isOn = !_isOn);
            default:
                var field = FieldKinds[random.Next(FieldKinds.Length)];
                if (number == 1 && _fields.Remove(field)) return DynamoUpdate.Map([], [new("f", (DynamoFieldType)field)]);
                return DynamoUpdate.Map([new("f", (_fields[field] = Field(field)).Next(random))]);
        }
    }

    public bool Matches(DynamoData data) => (kind, data) switch
    {
        (DataKind.Counter, CounterData counter) => counter.Value == _count,
        (DataKind.Set, SetData set) => _elements.SetEquals(set.Texts),
        (DataKind.Register, RegisterData register) => register.Text == _text,
        (DataKind.Flag, FlagData flag) => flag.IsOn == _isOn,
        (DataKind.Map, MapData map) =>
            map.Counter("f") == Field(DataKind.Counter)._count && Field(DataKind.Set)._elements.SetEquals(map.Set("f"))
            && map.Register("f") == Field(DataKind.Register)._text && map.Flag("f") == Field(DataKind.Flag)._isOn,
        _ => false,
    };

    private DataModel Field(DataKind field) => _fields.GetValueOrDefault(field) ?? new DataModel(field);
}
