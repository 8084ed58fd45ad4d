namespace Dynamo.Client.Tests.Codecs.Generated;

/// <summary>Idioms of several members that depend on each other.</summary>
internal static class IdiomParts
{
    public const string AnotherHandler = ", with another handler after a read";

    public static ModelPart Draw(Choices random, string name) =>
        random.Pick(Computed, Computed, Nested, Children, Observed, Events, ExtensionData)(random, name);

    private static ModelPart Computed(Choices random, string name)
    {
        var mark = random.Pick("", "[Derived] ", "[Derived] ", "[JsonIgnore] ");
        var (kind, declaration) = random.Pick(
            ("expression", $"public int {name}Twice => 2 * {name};"),
            ("clock", $"public long {name}Age => DateTime.UtcNow.Ticks - {name};"),
            ("copy of a list", $"public List<int> {name}Range => [.. Enumerable.Range(0, {name})];"),
            ("cache", $"public string {name}Text => field ??= {name}Id.ToUpperInvariant();"));
        var stored = $"public int {name} {{ get; set; }} public string {name}Id {{ get; set; }} = \"id\";";
        return new ModelPart($"{mark}{kind}", $"{stored} {mark}{declaration}", name)
        {
            Change = $"{name} += step;",
            IsPlain = mark != "",
        };
    }

    private static ModelPart Nested(Choices random, string name)
    {
        const string Populate = "[JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)] ";
        var mark = random.Pick("", "", Populate);
        var accessors = random.Pick("get;", "get; private set;", "get; init;");
        var declaration = $"{mark}public Account {name} {{ {accessors} }} = new Account().Credit({random.Pick(0, 5)});";
        var kind = $"{(mark == "" ? "" : "populated ")}nested object with {accessors}";
        return new ModelPart(kind, declaration, name) { Change = $"{name}.Credit(step);" };
    }

    private static ModelPart Children(Choices random, string name)
    {
        var child = random.Pick("ChildWithProperty", "ChildWithField", "ChildWithOptionalParent");
        var parameter = name.ToLowerInvariant();
        return new ModelPart($"list of {child}", $"public List<{child}> {name} {{ get; }}", $"Show.Of({name})")
        {
            Parameter = ($"List<{child}> {parameter}", "[new()]"),
            Construct = $"{name} = {parameter}; foreach (var child in {name}) child.Adopt(this);",
            Change = $"{name}[0].Cents += step;",
            IsPlain = true,
        };
    }

    private static ModelPart Observed(Choices random, string name)
    {
        var accessors = random.Pick("get;", "get;", "get; set;");
        var collection = $"public ObservableCollection<string> {name} {{ {accessors} }} = [];";
        var counter = $"public int {name}Changes {{ get; private set; }}";
        var log = $"public List<int> {name}Log {{ get; }} = [];";
        var (kind, declarations, handler, state) = random.Pick(
            ("a counter before it", counter + collection, $"{name}Changes++;", $"{name}Changes"),
            ("a counter after it", collection + counter, $"{name}Changes++;", $"{name}Changes"),
            ("a counter in a field", $"{collection} int _n{name}; public int N{name} => _n{name};", $"_n{name}++;", $"_n{name}"),
            ("a hidden sum", $"{collection} int _n{name};", $"_n{name} = {name}.Count;", $"_n{name}"),
            ("a log before it", log + collection, $"{name}Log.Add({name}.Count);", $"Show.Of({name}Log)"));
        var subscribe = $"{name}.CollectionChanged += On{name};";
        var (again, afterRead) = random.Pick(
            ("", ""),
            ("", ""),
            (", subscribed again after a read", subscribe),
            (AnotherHandler, $"{name}.CollectionChanged += (s, e) => On{name}(s, e);"));
        declarations += $" void On{name}(object sender, EventArgs e) {{ {handler} }}";
        return new ModelPart($"observed collection with {accessors} and {kind}{again}", declarations, $"Show.Of({name}) + {state}")
        {
            Construct = subscribe,
            AfterRead = afterRead,
            Change = $"Edit.Apply({name}, step);",
        };
    }

    // Pending events are no state, so the model prints none.
    private static ModelPart Events(Choices random, string name)
    {
        var mark = random.Pick("", "[JsonIgnore] ");
        var field = $"_{name.ToLowerInvariant()}";
        var declarations = $"{mark}readonly List<IEvent> {field} = []; {mark}public IReadOnlyList<IEvent> {name} => {field};";
        return new ModelPart($"{mark}pending events", declarations, "0") { Change = $"{field}.Add(new Happened());" };
    }

    private static ModelPart ExtensionData(Choices random, string name)
    {
        var type = random.Pick("Dictionary<string, object>", "Dictionary<string, object>", "JsonObject");
        var holder = $"Open{name}";
        var declarations = $"public sealed class {holder} {{ [JsonExtensionData] public {type} Other {{ get; set; }} = []; }} " +
            $"public {holder} {name} {{ get; set; }} = new();";
        return new ModelPart($"extension data in {type}", declarations, $"Show.Of({name}.Other)")
        {
            Change = $"{name}.Other[\"x\" + step] = step;",
        };
    }
}
