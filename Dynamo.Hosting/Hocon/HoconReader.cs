using System.Text.Encodings.Web;
using Akka.Configuration;

namespace Dynamo.Hosting.Hocon;

/// <summary>A resolved configuration.</summary>
/// <param name="Variables">See <see cref="HoconResolver.Variables"/>.</param>
/// <param name="Unresolved">As it was parsed, with its includes.</param>
internal sealed record HoconDocument(Section Root, IReadOnlySet<string> Variables, Section Unresolved)
{
    /// <summary>Hands the values to Akka.NET's parser in the subset of HOCON that it reads correctly.</summary>
    public Config ToConfig() => ConfigurationFactory.ParseString(Render(Root));

    public static string Quote(string text) => $"\"{JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(text)}\"";

    public static string Render(HoconNode value) => value switch
    {
        Section section => $"{{{string.Join(',', section.Fields.Select(f => $"{Quote(f.Key)}:{Render(f.Value)}"))}}}",
        Sequence list => $"[{string.Join(',', list.Items.Select(Render))}]",
        _ => Quote(((Scalar)value).Text),
    };
}

/// <summary>Reads a text and its includes. An error is one line that begins with file:line:column.</summary>
internal sealed class HoconReader
{
    private const int MaxIncludes = 100;
    private const int MaxChars = 1_000_000;

    // An include without an extension reads each of these that exists. Later ones override earlier ones.
    private static readonly string[] Extensions = [".properties", ".json", ".conf"];
    private readonly HashSet<string> _open = [];
    private int _includes;

    /// <exception cref="BadConfigException"/>
    public static HoconDocument ReadFile(string path) =>
        Resolve(new HoconReader().Load(path, [], why => new BadConfigException($"{path}: {why}")));

    /// <param name="folder">Base folder of includes.</param>
    /// <exception cref="BadConfigException"/>
    public static HoconDocument ReadText(string text, string name, string folder) =>
        Resolve(new HoconReader().Parse(text, name, folder, []));

    private static HoconDocument Resolve(Section root)
    {
        var resolver = new HoconResolver(root, Environment.GetEnvironmentVariable);
        return new HoconDocument(resolver.Resolve(), resolver.Variables, root);
    }

    private Section Parse(string text, string name, string folder, string[] scope) =>
        new HoconParser(new HoconTokens(name, Normalize(text, name)), scope, include => Load(include, folder))
            .Document();

    private static string Normalize(string text, string name)
    {
        if (text.IndexOf('\0') is >= 0 and var nul)
            throw new Origin(name, text, nul).Error("unexpected NUL character: save the file as UTF-8");
        // HOCON ends lines only at LF, so in a file with CR line ends the first comment would hide all that follows.
        return (text.Contains('\n') ? text : text.Replace('\r', '\n')).TrimStart('\uFEFF');
    }

    // Unlike the specification, a missing file is an error even without required(): its settings would be lost.
    private Section Load(Include include, string folder)
    {
        if (++_includes > MaxIncludes) throw include.Origin.Error($"more than {MaxIncludes} includes");
        var path = Path.Combine(include.IsFile ? "" : folder, include.Name);
        var files = File.Exists(path) ? [path] : Extensions.Select(e => path + e).Where(File.Exists).DefaultIfEmpty(path);
        return new Section(include.Origin, [.. files.SelectMany(file => Load(file, include.Scope, Error).Fields)]);

        BadConfigException Error(string why) => include.Origin.Error($"includes '{include.Name}', which {why}");
    }

    private Section Load(string path, string[] scope, Func<string, BadConfigException> error)
    {
        var (text, full) = (ReadAll(path, error), Path.GetFullPath(path));
        if (_includes > 0 && Path.GetExtension(path) == ".properties") return Properties(Normalize(text, path), path);
        if (!_open.Add(full)) throw error("includes this file again");
        var section = Parse(text, path, Path.GetDirectoryName(path) ?? "", scope);
        _open.Remove(full);
        return section;
    }

    private static string ReadAll(string path, Func<string, BadConfigException> error)
    {
        try
        {
            using var reader = new StreamReader(path);
            var buffer = GC.AllocateUninitializedArray<char>(MaxChars + 1);
            var length = reader.ReadBlock(buffer);
            return length <= MaxChars ? new string(buffer, 0, length) : throw error("has over a million characters");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw error("cannot be read: " + e switch
            {
                FileNotFoundException or DirectoryNotFoundException => "there is no such file",
                UnauthorizedAccessException => "it is a folder, or permission is denied",
                _ => e.Message.ReplaceLineEndings(" "),
            });
        }
    }

    private static Section Properties(string text, string name)
    {
        var fields = new List<(string, HoconNode)>();
        foreach (var range in text.AsSpan().Split('\n'))
        {
            var (line, origin) = (text[range].Trim(), new Origin(name, text, range.Start.Value));
            if (line is [] or ['#' or '!', ..]) continue;
            if (line.Contains('\\') || line.Split(['=', ':'], 2, StringSplitOptions.TrimEntries) is not [var key, var value])
                throw origin.Error("expected key = value, without backslashes");
            fields.Add(HoconParser.Nest(origin, key.Split('.'), new Scalar(origin, value)));
        }
        return new Section(new Origin(name, text, 0), fields);
    }
}
