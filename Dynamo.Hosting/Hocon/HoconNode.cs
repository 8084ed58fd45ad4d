namespace Dynamo.Hosting.Hocon;

/// <summary>A position in a file. Lines and columns count from 1, with a tab as one column.</summary>
internal readonly record struct Origin(string File, string Source, int Position)
{
    public BadConfigException Error(string message) => new(PlainText.Of($"{this}: {message}"));

    public override string ToString()
    {
        var before = Source.AsSpan(0, Position);
        return $"{File}:{before.Count('\n') + 1}:{Position - before.LastIndexOf('\n')}";
    }
}

/// <summary>A HOCON value. A resolved tree has only scalars, sequences and sections, and no duplicate keys.</summary>
internal abstract record HoconNode(Origin Origin);

/// <param name="IsSpace">Unquoted whitespace between the parts of a concatenation.</param>
internal sealed record Scalar(Origin Origin, string Text, bool IsSpace = false) : HoconNode(Origin);

internal sealed record Sequence(Origin Origin, IReadOnlyList<HoconNode> Items) : HoconNode(Origin);

/// <param name="Fields">In the order of the text. A later field overrides or extends an earlier one.</param>
internal sealed record Section(Origin Origin, IReadOnlyList<(string Key, HoconNode Value)> Fields) : HoconNode(Origin);

/// <param name="Scope">The section that included the file. The path is looked up there first, then at the root.</param>
internal sealed record Substitution(Origin Origin, string[] Scope, string[] Path, bool IsOptional) : HoconNode(Origin)
{
    public string Name => string.Join('.', Path);
}

internal sealed record Concatenation(Origin Origin, IReadOnlyList<HoconNode> Parts) : HoconNode(Origin);
