using System.CommandLine;
using Dynamo.Client;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Options;

/// <summary>`--sort` and `--sort-type`, which make a command's key an item.</summary>
internal sealed class SortOptions
{
    private readonly SortKeyOption _sort =
        new("--sort", "The sort key of an item; repeat it for the parts of a tuple. Default: the key is plain.");

    private readonly SortTypeOption _type =
        new("How each --sort is written: text (default), hex, number, or time (2030-01-31T09:30:00Z).");

    public Option[] All => [_sort, _type];

    public string? Text(ParseResult parsed) => _sort.PartsOf(parsed) is [_, ..] parts ? string.Join(' ', parts) : null;

    public bool MayNeedHex(ParseResult parsed) =>
        _type.Of(parsed) is [] && Text(parsed) is { } text && KeySyntax.LooksBinary(text);

    /// <exception cref="DynamoBadRequestException">The sort key is empty, missing or not of its type.</exception>
    public DynamoSortKey? Of(ParseResult parsed) => _type.NotationOf(parsed).ItemOf("sort", _sort.BytesOf(parsed));
}

/// <summary>An option whose value is a sort key. It is repeated for each part of a tuple.</summary>
internal sealed class SortKeyOption : Option<string[]>
{
    public SortKeyOption(string name, string description)
        : base(name) => Description = description;

    /// <summary>
    /// Describes a sort key that is missing, as an empty shell variable leaves it; null: there is none. The parser takes
    /// the next word in its place, which would name another item.
    /// </summary>
    public static string? Missing(ParseResult parsed, IReadOnlyList<string> words)
    {
        var options = parsed.CommandResult.Command.Options;
        var line = words.TakeWhile(word => word != "--").ToArray();
        return options.OfType<SortKeyOption>().FirstOrDefault(option => line.Contains($"{option.Name}=")
            || line.Zip(line.Skip(1)).Any(pair => pair.First == option.Name && IsOption(pair.Second))) is { } empty
            ? $"{empty.Name} has no value." : null;

        bool IsOption(string word) => options.Any(option => option.Name == word.Split('=')[0]);
    }

    public string[] PartsOf(ParseResult parsed) => parsed.GetValue(this) ?? [];

    public ReadOnlyMemory<byte>[] BytesOf(ParseResult parsed) =>
        [.. PartsOf(parsed).Select(text => DynamoSortKey.FromText(text).Bytes)];
}

/// <summary>`--sort-type`. It is repeated for each part of a tuple.</summary>
internal sealed class SortTypeOption : Option<string[]>
{
    public SortTypeOption(string description)
        : base("--sort-type")
    {
        Description = description;
        this.AcceptOnlyFromAmong(SortSyntax.Names);
    }

    /// <summary>For the commands that only print sort keys.</summary>
    public static SortTypeOption ForOutput() =>
        new("Decode sort keys as this type; repeat it for the parts of a tuple. Not with --json.");

    public SortType[] Of(ParseResult parsed) =>
        [.. (parsed.GetValue(this) ?? []).Select(name => Enum.Parse<SortType>(name, ignoreCase: true))];

    public SortNotation NotationOf(ParseResult parsed) => new(Of(parsed), IsCommandLine: true);
}
