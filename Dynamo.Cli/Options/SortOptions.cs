using System.CommandLine;
using Dynamo.Cli.Shared;
using Dynamo.Client;

namespace Dynamo.Cli.Options;

/// <summary>`--sort` and `--sort-type`, which make a command's key an item.</summary>
internal sealed class SortOptions
{
    private readonly SortKeyOption _sort = new("--sort", "The sort key of an item. Default: the key is plain.");

    private readonly SortTypeOption _type =
        new("How --sort is written: text (default), hex, number, or time (2030-01-31T09:30:00Z).");

    public Option[] All => [_sort, _type];

    public string? Text(ParseResult parsed) => parsed.GetValue(_sort);

    public bool MayNeedHex(ParseResult parsed) =>
        _type.Of(parsed) is null && Text(parsed) is { } text && KeySyntax.LooksBinary(text);

    /// <exception cref="UsageException">The sort key is empty, missing or not of its type.</exception>
    public DynamoSortKey? Of(ParseResult parsed) => Text(parsed) is null && _type.Of(parsed) is not null
        ? throw new UsageException("--sort-type requires --sort")
        : _sort.Of(parsed, _type.Of(parsed) ?? SortType.Text);
}

/// <summary>An option whose value is a sort key.</summary>
internal sealed class SortKeyOption : Option<string?>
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

    /// <returns>Null: the option is not given.</returns>
    /// <exception cref="UsageException">The value is empty or not of the type.</exception>
    public DynamoSortKey? Of(ParseResult parsed, SortType type)
    {
        if (parsed.GetValue(this) is not { } text) return null;
        var key = SortSyntax.Parse(text, type);
        return text.Length == 0 || key is { Bytes.IsEmpty: true }
            ? throw new UsageException($"{Name} is empty: a sort key has at least 1 byte")
            : key ?? throw new UsageException($"{Name} '{text}' is not {SortSyntax.Expected(type)}");
    }
}

/// <summary>`--sort-type`.</summary>
internal sealed class SortTypeOption : Option<string?>
{
    public SortTypeOption(string description)
        : base("--sort-type")
    {
        Description = description;
        this.AcceptOnlyFromAmong("text", "hex", "number", "time");
    }

    /// <returns>Null: the option is not given.</returns>
    public SortType? Of(ParseResult parsed) =>
        parsed.GetValue(this) is { } name ? Enum.Parse<SortType>(name, ignoreCase: true) : null;
}
