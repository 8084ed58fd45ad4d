using System.Text.Json;
using System.Text.Json.Serialization;

namespace Dynamo.Client.Tests.Codecs.Generated;

/// <summary>A model that one seed determines: its members, its constructor and its serializer options.</summary>
internal sealed class GeneratedModel
{
    private static readonly string[] MemberNames = ["Alpha", "Beta", "Gamma"];

    private readonly List<ModelPart> _parts = [];
    private readonly bool _isRecord;
    private readonly bool _hasPrivateConstructor;
    private readonly string _option;

    public GeneratedModel(int seed)
    {
        var random = new Choices(seed);
        Name = $"Model{seed}";
        foreach (var name in MemberNames[..random.Pick(1, 1, 2, 2, 3)])
        {
            var draw = random.Pick(ValueParts.Draw, ValueParts.Draw, CollectionParts.Draw, CollectionParts.Draw, IdiomParts.Draw);
            _parts.Add(draw(random, name));
        }
        if (random.OneIn(5))
        {
            _parts.Add(new ModelPart("validated parameter", "public string Id { get; }", "Id")
            {
                IsPlain = true,
                Parameter = ("string id", "\"id\""),
                Construct = "ArgumentException.ThrowIfNullOrEmpty(id); Id = id;",
            });
        }

        HasContext = random.OneIn(20);
        UsesWebJson = !random.OneIn(4);
        _isRecord = random.OneIn(6);
        _hasPrivateConstructor = !HasContext && random.OneIn(6);
        _option = random.OneIn(2)
            ? "defaults"
            : random.Pick("omit nulls", "omit defaults", "populate", "populate the type", "fields", "preserve", "no getters");
    }

    public string Name { get; }

    /// <summary>Whether its contracts come from the source generator, and not from reflection.</summary>
    public bool HasContext { get; }

    /// <summary>Which codec of 0.14.0 has stored it: WebJson, or else Json.</summary>
    public bool UsesWebJson { get; }

    /// <summary>Whether the document codec must keep it. Without such models, a codec could pass by refusing all.</summary>
    public bool IsPlain => _option == "defaults" && !HasContext && _parts.TrueForAll(part => part.IsPlain);

    public IEnumerable<string> Kinds => _parts.Select(part => part.Kind);

    public string Source => $$"""
        {{(_option == "populate the type" ? "[JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]" : "")}}
        public sealed {{(_isRecord ? "record" : "class")}} {{Name}} {{Callback}}
        {
            {{All(part => part.Declarations)}}
            [JsonConstructor] {{(_hasPrivateConstructor ? "" : "public")}} {{Name}}({{Parameters(p => p.Declaration)}})
            { {{All(part => part.Construct)}} }
            {{Name}}(ByApplication _) : this({{Parameters(p => p.Argument)}}) { {{All(part => part.Create)}} }
            public static object Create() => new {{Name}}(new ByApplication());
            public static object Blank() => new {{Name}}({{Parameters(p => p.Argument)}});
            public static void Reset() { {{All(part => part.Reset)}} }
            public void Change(int step) { {{All(part => part.Change)}} }
            public void OnDeserialized() { {{All(part => part.AfterRead)}} }
            public string State() => string.Join(" | ", new object[] { {{All(part => $"{part.State},")}} });
        }

        """;

    private string Callback => _parts.Exists(part => part.AfterRead != "") ? ": IJsonOnDeserialized" : "";

    public JsonSerializerOptions NewOptions() => _option switch
    {
        "omit nulls" => new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull },
        "omit defaults" => new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault },
        "populate" => new() { PreferredObjectCreationHandling = JsonObjectCreationHandling.Populate },
        "fields" => new() { IncludeFields = true },
        "preserve" => new() { ReferenceHandler = ReferenceHandler.Preserve },
        "no getters" => new() { IgnoreReadOnlyProperties = true },
        _ => new(),
    };

    public override string ToString() =>
        $"{Name} ({(UsesWebJson ? "WebJson" : "Json")}, {_option}{(HasContext ? ", context" : "")}): {string.Join("; ", Kinds)}";

    private string All(Func<ModelPart, string> source) => string.Join(' ', _parts.Select(source));

    // Optional parameters come last.
    private string Parameters(Func<(string Declaration, string Argument), string> source) => string.Join(
        ", ",
        _parts.Select(part => part.Parameter).OfType<(string Declaration, string Argument)>()
            .OrderBy(parameter => parameter.Declaration.Contains('='))
            .Select(source));
}
