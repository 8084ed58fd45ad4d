using Dynamo.Core.DataTypes;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Tests.DataTypes;

public sealed class MapContentTests
{
    [Fact]
    public void An_update_keeps_the_fields_in_order_and_applies_each_change_of_a_field()
    {
        var map = Apply(MapContent.Empty, ["d", "b", "f"], []);

        map = Apply(map, ["g", "a", "d", "c", "d", "f"], ["b", "f"]);

        Assert.Equal("a=1 c=1 d=3 f=1 g=1", TextOf(map));
    }

    [Fact]
    public void A_map_whose_names_changed_when_they_were_stored_is_read_in_order()
    {
        var stored = new ByteWriter();
        Apply(MapContent.Empty, ["\uD800", "\uD801", "\uD801", "\uE000"], []).Write(stored);

        var from = new ByteReader(stored.ToArray());

        Assert.Equal("\uE000=1 \uFFFD=2", TextOf(MapContent.Read(ref from)));
    }

    private static DataContent Apply(DataContent map, string[] increments, string[] removes)
    {
        var operation = new DataOperation.Fields(
            [.. increments.Select(name => new FieldUpdate(new(name, DataKind.Counter), new DataOperation.Add(1)))],
            [.. removes.Select(name => new Field(name, DataKind.Counter))]);
        return map.Apply(operation, new DataWrite(new(default, 1), WriteId: 0, NowMs: 0));
    }

    private static string TextOf(DataContent map) => string.Join(
        ' ', ((DataView.Map)map.View).Fields.Select(field => $"{field.Key.Name}={((DataView.Counter)field.Value).Value}"));
}
