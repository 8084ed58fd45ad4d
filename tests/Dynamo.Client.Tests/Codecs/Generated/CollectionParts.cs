namespace Dynamo.Client.Tests.Codecs.Generated;

/// <summary>Members that hold a collection: each type, with each way to expose it and each kind of initial value.</summary>
internal static class CollectionParts
{
    private const string Strings = "IEnumerable<string>";
    private const string Counts = "IReadOnlyDictionary<string, int>";

    private static readonly CollectionType[] Plain =
    [
        new("List<string>", Strings) { Wrapper = "AsReadOnly()" },
        new("List<string>", "IReadOnlyList<string>") { Wrapper = "AsReadOnly()" },
        new("List<Line>", "IReadOnlyCollection<Line>") { Wrapper = "AsReadOnly()" },
        new("List<Account>", "IReadOnlyList<Account>") { Wrapper = "AsReadOnly()" },
        new("HashSet<string>", Strings),
        new("HashSet<string>", "IReadOnlySet<string>") { Copy = "ToHashSet()" },
        new("Dictionary<string, int>", Counts) { Wrapper = "AsReadOnly()", Copy = "ToImmutableDictionary()" },
        new("ObservableCollection<string>", Strings),
        new("Queue<string>", Strings),
        new("Stack<string>", Strings),
    ];

    // Only a member without a setter has these: no codec keeps the comparer of a collection that the serializer replaces.
    private static readonly CollectionType[] WithComparer =
    [
        new("SortedSet<string>", Strings, "Edit.Descending"),
        new("Dictionary<string, int>", Counts, "StringComparer.OrdinalIgnoreCase") { Copy = "ToImmutableDictionary()" },
    ];

    private static readonly CollectionType[] Immutable =
    [
        new("ImmutableList<string>", Strings) { Empty = "ImmutableList<string>.Empty" },
        new("string[]", "IReadOnlyList<string>") { Empty = "Array.Empty<string>()" },
    ];

    public static ModelPart Draw(Choices random, string name)
    {
        var start = random.Pick("empty", "empty", "seeded", "seeded", "shared");
        var draw = random.Pick(Assignable, Assignable, Assignable, GetOnly, View, Aliased);
        var (part, member) = draw(random, type => new Member(type, name, start));
        part = part with { Kind = $"{part.Kind} of {member.Type.Name}, {start}" };
        if (start != "shared") return part;
        return part with
        {
            Declarations = $"{part.Declarations} static {member.Type.Name} {member.Initial};",
            Reset = $"{member.Initial} = {member.Type.Empty};",
        };
    }

    private static (ModelPart, Member) Assignable(Choices random, Func<CollectionType, Member> memberOf)
    {
        var member = memberOf(random.Pick([.. Plain, .. Immutable]));
        var (type, name, field, initial) = (member.Type.Name, member.Name, member.Field, member.Initial);
        var parameter = name.ToLowerInvariant();
        var overField = $"{type} {field} = {initial}; public {type} {name} {{ get => {field}; init => {field} = value; }}";
        var included = $"[JsonInclude] {type} {field} = {initial};";
        var part = random.Pick(
            member.Assigned(name, "setter", $"public {type} {name} {{ get; set; }} = {initial};"),
            member.Assigned(name, "private setter", $"public {type} {name} {{ get; private set; }} = {initial};"),
            member.Assigned(field, "init", overField),
            member.Assigned(
                field,
                "init beside a reversed view",
                $"{type} _{parameter}View = {initial}; [Derived] public IEnumerable<{member.Type.Element}> {name}View => " +
                $"Enumerable.Reverse(_{parameter}View); public {type} {name} {{ get => {field}; init => {field} = value; }} " +
                $"{type} {field} {{ get => _{parameter}View; set => _{parameter}View = value; }}"),
            member.Assigned(field, "included field", $"{included} [Derived] public {member.Type.View} {name} => {field};"),
            member.Assigned(field, "parameter", $"{type} {field}; public {type} {name} => {field};") with
            {
                Parameter = ($"{type} {parameter}", initial),
                Construct = $"{field} = {parameter};",
            });
        // The serializer reverses a stack.
        return (part with { IsPlain = type != "Stack<string>" }, member);
    }

    private static (ModelPart, Member) GetOnly(Choices random, Func<CollectionType, Member> memberOf)
    {
        const string Populate = "[JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]";
        var member = memberOf(random.Pick([.. Plain, .. WithComparer]));
        var (type, name, field, initial) = (member.Type.Name, member.Name, member.Field, member.Initial);
        var part = random.Pick(
            member.Edited(name, "get-only", $"public {type} {name} {{ get; }} = {initial};"),
            member.Edited(name, "populated", $"{Populate} public {type} {name} {{ get; }} = {initial};"),
            member.Edited(name, "lazy", $"{type} {field}; public {type} {name} => {field} ??= {initial};") with
            {
                Create = member.OwnCopyIn(field),
            });
        return (part, member);
    }

    private static (ModelPart, Member) View(Choices random, Func<CollectionType, Member> memberOf)
    {
        var member = memberOf(random.Pick([.. Plain, .. WithComparer]));
        var (type, name, field) = (member.Type, member.Name, member.Field);
        var declaration = $"readonly {type.Name} {field} = {member.Initial};";
        ModelPart Showing(string kind, string viewType, string view) =>
            member.Edited(field, kind, $"{declaration} public {viewType} {name} => {view};");

        List<ModelPart> parts =
        [
            Showing("view", type.View, field),
            Showing("copied view", type.View, $"{field}.{type.Copy}"),
            member.Edited(field, "view of another name", $"{declaration} public {type.Name} All{name} => {field};"),
        ];
        if (type.Wrapper is not null) parts.Add(Showing("read-only view", type.View, $"{field}.{type.Wrapper}"));
        if (type.Element == "string")
        {
            // The model shows only the sorted order, so the field's order is no state.
            parts.Add(Showing("sorted view", Strings, $"{field}.Order()") with { State = $"Show.Of({name})" });
            var hidden = random.Pick("seed", "b", "nothing");
            parts.Add(Showing($"view without {hidden}", Strings, $"{field}.Where(e => !e.StartsWith(\"{hidden}\"))"));
        }
        return (random.Pick([.. parts]), member);
    }

    private static (ModelPart, Member) Aliased(Choices random, Func<CollectionType, Member> memberOf)
    {
        var member = memberOf(random.Pick([.. Plain, .. WithComparer]));
        var (type, name) = (member.Type, member.Name);
        var field = random.Pick(member.Field, $"_by{name}");
        var isWrapped = type.Wrapper is not null && random.OneIn(2);
        var construct = isWrapped ? $"{name} = {field}.{type.Wrapper};" : $"{name} = {field};";
        var kind = (isWrapped ? "wrapper" : "alias") + (field == member.Field ? "" : " of another name");
        var declarations = $"readonly {type.Name} {field} = {member.Initial}; public {type.View} {name} {{ get; }}";
        var part = member.Edited(field, kind, declarations) with
        {
            Construct = construct,
            Create = member.OwnCopyIn(field) + construct,
            State = $"Show.Of({field}) + Show.Of({name})",
        };
        return (part, member);
    }

    /// <param name="Name">The type in C#.</param>
    /// <param name="View">A read-only interface of the type.</param>
    /// <param name="Comparer">The constructor's argument.</param>
    private sealed record CollectionType(string Name, string View, string Comparer = "")
    {
        public string Empty { get; init; } = $"new {Name}({Comparer})";

        /// <summary>The call that makes a live, read-only wrapper; null if the type has none.</summary>
        public string? Wrapper { get; init; }

        /// <summary>The call that makes a copy of type <see cref="View"/>.</summary>
        public string Copy { get; init; } = "ToList()";

        public string Element => View == Counts ? "KeyValuePair<string, int>" : View[(View.IndexOf('<') + 1)..^1];
    }

    private sealed record Member(CollectionType Type, string Name, string Start)
    {
        public string Field => $"_{Name.ToLowerInvariant()}";

        public string Initial => Start switch
        {
            "seeded" => $"Edit.Apply({Type.Empty}, 0)",
            "shared" => $"Shared{Name}",
            _ => Type.Empty,
        };

        /// <summary>An application never changes a shared default: it gives the model a collection of its own first.</summary>
        public string OwnCopyIn(string target) => Start == "shared" ? $"{target} = {Type.Empty};" : "";

        public ModelPart Edited(string target, string kind, string declarations) => new(kind, declarations, $"Show.Of({target})")
        {
            Change = $"Edit.Apply({target}, step);",
            Create = OwnCopyIn(target),
        };

        public ModelPart Assigned(string target, string kind, string declarations) =>
            Edited(target, kind, declarations) with { Change = $"{target} = Edit.Apply({target}, step);" };
    }
}
