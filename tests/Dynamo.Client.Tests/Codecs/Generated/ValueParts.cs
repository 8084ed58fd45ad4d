namespace Dynamo.Client.Tests.Codecs.Generated;

/// <summary>Members that hold one value: each type, with each way to store it and each kind of initial value.</summary>
internal static class ValueParts
{
    private static readonly ValueType[] Types =
    [
        new("int", "3", "7", "{0} + 1", IsConstant: true),
        new("bool", "true", "true", "!{0}", IsConstant: true),
        new("string", "\"trial\"", "\"a\"", "{0} + \"b\"", IsConstant: true),
        new("decimal?", "1.5m", "2.50m", "({0} ?? 0) + 1", IsConstant: true),
        new("DayOfWeek", "DayOfWeek.Monday", "DayOfWeek.Friday", "{0} + 1", IsConstant: true),
        new("Line", "new Line(\"tea\")", "new Line(\"jam\")", "new Line({0}?.Sku + \"b\")"),
        new("Line", "new Line(\"tea\")", "new Gift(\"jam\", \"card\")", "new Line({0} + \"b\")", LosesState: true),
        new("Shape", "new Circle(1)", "new Circle(2)", "new Circle((({0} as Circle)?.Radius ?? 0) + 1)"),
        new("Tally", "new Tally().Add(3)", "new Tally().Add(7)", "{0}.Add(1)"),
        new("(int, int)", "(1, 2)", "(3, 4)", "({0}.Item1 + 1, 5)"),
        new("Sku", "new Sku(\"tea\")", "new Sku(\"jam\")", "new Sku({0} + \"b\")", LosesState: true),
    ];

    public static ModelPart Draw(Choices random, string name)
    {
        // The first five types are the common ones.
        var type = random.OneIn(3) ? random.Pick(Types) : random.Pick(Types[..5]);
        var hasInitializer = random.OneIn(2);
        var becomesDefault = random.OneIn(3);
        var isOmitted = random.OneIn(8);
        var member = new Member(type, name, hasInitializer ? type.Initial : "default", becomesDefault ? "default" : type.Other);
        var isPlain = !isOmitted && !type.LosesState;
        var part = random.OneIn(3) ? Unusual(random, member) : Usual(random, member) with { IsPlain = isPlain };

        var kind = $"{part.Kind} of {type.Name}";
        if (hasInitializer) kind += ", initialized";
        if (becomesDefault) kind += ", set to its default";
        if (!isOmitted) return part with { Kind = kind };
        const string Omit = "[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]";
        return part with { Kind = $"{kind}, omitted if default", Declarations = $"{Omit} {part.Declarations}" };
    }

    private static ModelPart Usual(Choices random, Member member)
    {
        var (type, name, initial, first) = member;
        var field = $"_{name.ToLowerInvariant()}";
        var parameter = name.ToLowerInvariant();
        var optional = type.IsConstant && random.OneIn(2) ? $" = {initial}" : "";
        return random.Pick(
            member.ChangedIn(name, "setter", $"public {type.Name} {name} {{ get; set; }} = {initial};"),
            member.ChangedIn(name, "private setter", $"public {type.Name} {name} {{ get; private set; }} = {initial};"),
            member.ChangedIn(
                field,
                "init over a field",
                $"public {type.Name} {name} {{ get => {field}; init => {field} = value; }} {type.Name} {field} = {initial};"),
            member.ChangedIn(field, "included field", $"[JsonInclude] {type.Name} {field} = {initial};"),
            new ModelPart("parameter", $"public {type.Name} {name} {{ get; }}", name)
            {
                Parameter = ($"{type.Name} {parameter}{optional}", $"({type.Name})({first})"),
                Construct = $"{name} = {parameter};",
            });
    }

    private static ModelPart Unusual(Choices random, Member member)
    {
        var (type, name, initial, first) = member;
        var field = $"_{name.ToLowerInvariant()}";
        var declaration = $"{type.Name} {field} = {initial};";
        return random.Pick(
            member.ChangedIn(name, "public field", $"public {type.Name} {name} = {initial};"),
            member.ChangedIn(field, "getter over a field", $"public {type.Name} {name} => {field}; {declaration}"),
            member.ChangedIn(field, "text of a field", $"public string {name} => $\"{{{field}}}\"; {declaration}"),
            member.ChangedIn(field, "hidden field", declaration),
            new ModelPart("get-only", $"public {type.Name} {name} {{ get; }} = {initial};", name)
            {
                Create = $"{name} = {first};",
            });
    }

    /// <param name="Name">The type in C#.</param>
    /// <param name="Initial">A value for initializers.</param>
    /// <param name="Other">A value that is neither that nor the default.</param>
    /// <param name="Next">Formats an expression that computes a new value from the current one.</param>
    /// <param name="IsConstant">Whether the values can be defaults of parameters.</param>
    /// <param name="LosesState">Whether JSON cannot hold some of the values.</param>
    private sealed record ValueType(
        string Name, string Initial, string Other, string Next, bool IsConstant = false, bool LosesState = false);

    private sealed record Member(ValueType Type, string Name, string Initial, string First)
    {
        public ModelPart ChangedIn(string target, string kind, string declarations) => new(kind, declarations, target)
        {
            Change = $"if (step == 1) {target} = {First}; else {target} = {string.Format(Type.Next, target)};",
        };
    }
}
