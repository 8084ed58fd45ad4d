using System.CommandLine;
using Dynamo.Cli.Shared;
using Dynamo.Client;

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

    /// <exception cref="UsageException">The sort key is empty, missing or not of its type.</exception>
    public DynamoSortKey? Of(ParseResult parsed) => _sort.Of(parsed, _type.Of(parsed, _sort.PartsOf(parsed).Length));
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

    /// <param name="types">Of each part; the others are text. Several types make even one part a tuple.</param>
    /// <returns>Null: the option is not given.</returns>
    /// <exception cref="UsageException">A part is empty or not of its type.</exception>
    public DynamoSortKey? Of(ParseResult parsed, IReadOnlyList<SortType> types)
    {
        DynamoSortKey[] parts = [.. PartsOf(parsed).Select((text, i) => Parse(text, types.ElementAtOrDefault(i)))];
        return parts is [] ? default(DynamoSortKey?)
            : parts is [var only] && types.Count < 2 ? only : DynamoSortKey.FromParts(parts);
    }

    private DynamoSortKey Parse(string text, SortType type)
    {
        var key = SortSyntax.Parse(text, type);
        return text.Length == 0 || key is { Bytes.IsEmpty: true }
            ? throw new UsageException($"{Name} is empty: a sort key has at least 1 byte")
            : key ?? throw new UsageException($"{Name} '{text}' is not {SortSyntax.Expected(type)}");
    }
}

/// <summary>`--sort-type`. It is repeated for each part of a tuple.</summary>
internal sealed class SortTypeOption : Option<string[]>
{
    public SortTypeOption(string description)
        : base("--sort-type")
    {
        Description = description;
        this.AcceptOnlyFromAmong("text", "hex", "number", "time");
    }

    /// <summary>For the commands that only print sort keys.</summary>
    public static SortTypeOption ForOutput() =>
        new("Decode sort keys as this type; repeat it for the parts of a tuple. Not with --json.");

    /// <param name="sorts">How often --sort is given, if the types belong to that option.</param>
    /// <exception cref="UsageException">A type has no --sort.</exception>
    public SortType[] Of(ParseResult parsed, int sorts = int.MaxValue) =>
        (parsed.GetValue(this) ?? []) is var names && names.Length > sorts
            ? throw new UsageException(sorts == 0 ? "--sort-type requires --sort" : "--sort-type is given more often than --sort")
            : [.. names.Select(name => Enum.Parse<SortType>(name, ignoreCase: true))];
}
