namespace Dynamo.Hosting.Hocon;

/// <param name="IsFile">Written as file(…): relative to the working directory, not to the including file.</param>
/// <param name="Scope">The path of the section that holds the include.</param>
internal sealed record Include(Origin Origin, string Name, bool IsFile, string[] Scope);

/// <summary>Parses one file into a tree with unresolved substitutions.</summary>
/// <param name="scope">The path at which the file is included.</param>
internal sealed class HoconParser(HoconTokens at, string[] scope, Func<Include, Section> include)
{
    public const int MaxDepth = 100;

    public Section Document()
    {
        at.SkipBlanks();
        var root = at.Next == '{' ? Braces(scope) : Fields(at.Here, scope);
        at.SkipBlanks();
        return at.IsAtEnd ? root
            : throw at.Here.Error(at.Next == '}' ? "this '}' closes nothing" : "nothing may follow the last '}'");
    }

    /// <summary>The field that a.b.c = value stands for.</summary>
    public static (string Key, HoconNode Value) Nest(Origin origin, string[] keys, HoconNode value)
    {
        for (var i = keys.Length - 1; i > 0; i--) value = new Section(origin, [(keys[i], value)]);
        return (keys[0], value);
    }

    private Section Braces(string[] path)
    {
        var open = at.Here;
        at.Position++;
        var section = Fields(open, path);
        return at.TryTake("}") ? section : throw open.Error("unclosed '{'");
    }

    private Section Fields(Origin origin, string[] path)
    {
        var fields = new List<(string, HoconNode)>();
        for (at.SkipBlanks(); !at.IsAtEnd && at.Next != '}'; SkipComma())
        {
            if (at.Next == ',') throw at.Here.Error("unexpected ','");
            if (TryInclude(path) is { } included) fields.AddRange(include(included).Fields);
            else fields.Add(Field(path));
        }
        return new Section(origin, fields);
    }

    private Include? TryInclude(string[] path)
    {
        var start = at.Here;
        if (!at.TryTake("include")) return null;
        var (isRequired, isFile) = (Take("required("), Take("file("));
        if (Take("url(") || Take("classpath(")) throw start.Error("only files can be included");
        if (at.Next != '"')
        {
            at.Position = isRequired || isFile ? throw at.Here.Error("expected a quoted file name") : start.Position;
            return null;
        }
        var name = at.ReadString();
        if ((isFile && !Take(")")) || (isRequired && !Take(")"))) throw at.Here.Error($"expected ')', found {at.Found}");
        return new Include(start, name, isFile, path);
    }

    private (string, HoconNode) Field(string[] outer)
    {
        var (start, keys) = (at.Here, at.ReadPath());
        var (name, path) = (string.Join('.', keys), Deepen(outer, keys));
        at.SkipBlanks();
        if (at.Next == '{') return Nest(start, keys, Value(path, isSection: true));
        var (sign, isAppend) = (at.Here, at.TryTake("+="));
        if (!isAppend && !at.TryTake("=") && !at.TryTake(":"))
            throw start.Error($"'{name}' has no value: expected '= …' or '{{ … }}'");
        var isNextLine = at.SkipBlanks();
        var value = at.IsAtEnd || at.Next is ',' or '}' ? null : Value(path);
        if (value is null || (isNextLine && IsKey(value))) throw sign.Error($"'{name}' has no value on its line");
        EndOfValue();
        return Nest(start, keys, !isAppend ? value
            : new Concatenation(sign, [new Substitution(sign, [], path, IsOptional: true), new Sequence(sign, [value])]));
    }

    // What follows on the next line is a field of its own: key = …, key += … or key { … }.
    private bool IsKey(HoconNode value) => at.Next is '=' or ':' or '+'
        || (value is Concatenation { Parts: [Scalar, ..] parts } && parts.Any(part => part is Section));

    /// <param name="isSection">The value has no '='. Akka.NET allows the next key on the same line.</param>
    private HoconNode Value(string[] path, bool isSection = false)
    {
        List<HoconNode> parts = [Part(path)];
        while (true)
        {
            var space = new Scalar(at.Here, at.ReadSpaces(), IsSpace: true);
            if (at.Next is not ('{' or '[' or '$') && (isSection || !at.IsString)) break;
            if (space.Text.Length > 0) parts.Add(space);
            parts.Add(Part(path));
        }
        return parts is [var single] ? single : new Concatenation(parts[0].Origin, parts);
    }

    private HoconNode Part(string[] path) => at.Next switch
    {
        '{' => Braces(path),
        '[' => List(Deepen(path, ["[]"])),
        '$' => Reference(),
        _ when at.IsString => new Scalar(at.Here, at.ReadString()),
        _ => throw at.Here.Error($"expected a value, found {at.Found}: quote strings that contain this character"),
    };

    private Sequence List(string[] path)
    {
        var (open, items) = (at.Here, new List<HoconNode>());
        for (at.Position++; !Take("]"); SkipComma())
        {
            if (at.IsAtEnd || at.Next == '}') throw open.Error("unclosed '['");
            if (at.Next == ',') throw at.Here.Error("unexpected ','");
            items.Add(Value(path));
            if (at.Next != ']') EndOfValue();
        }
        return new Sequence(open, items);
    }

    private Substitution Reference()
    {
        var start = at.Here;
        if (!at.TryTake("${")) throw start.Error("'$' is not allowed in an unquoted value");
        var isOptional = at.TryTake("?");
        at.ReadSpaces();
        return at.IsString && at.ReadPath() is var path && at.TryTake("}")
            ? new Substitution(start, scope, path, isOptional) : throw start.Error("expected ${path} or ${?path}");
    }

    private void EndOfValue()
    {
        if (at.SkipBlanks() || at.IsAtEnd || at.Next is ',' or '}') return;
        throw at.Here.Error(at.Next is '=' or ':'
            ? $"unexpected '{at.Next}': quote the value, or start the next key on a new line"
            : $"{at.Found} is not allowed in an unquoted value");
    }

    private void SkipComma()
    {
        if (Take(",")) at.SkipBlanks();
    }

    private bool Take(string word)
    {
        at.SkipBlanks();
        return at.TryTake(word);
    }

    private string[] Deepen(string[] path, string[] keys) => path.Length + keys.Length <= MaxDepth
        ? [.. path, .. keys] : throw at.Here.Error($"nested more than {MaxDepth} deep");
}
