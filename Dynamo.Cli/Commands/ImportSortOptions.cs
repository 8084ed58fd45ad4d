using System.CommandLine;
using Dynamo.Cli.Bulk;
using Dynamo.Cli.Options;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Commands;

/// <summary>The options of `dynamo import` that make records items.</summary>
internal sealed class ImportSortOptions
{
    private readonly Option<string[]> _sort = new("--sort")
    {
        Description = "With --key: the column or JSON path of the sort key, which makes each record an item. "
            + "Repeat it for a tuple, such as a time and an id.",
    };

    private readonly SortTypeOption _type =
        new("How each --sort field is written: text, hex, number or time. Default: its JSON or DynamoDB type, or else text, "
            + "unless it holds numbers without leading zeros, or times other than plain ISO dates.");

    private readonly Option<string?> _zone = new("--time-zone")
    {
        Description = "The zone of sort times that name none, such as Europe/Berlin or +01:00. Default: UTC.",
    };

    private readonly Option<string?> _format = new("--time-format")
    {
        Description = "The notation of sort times: dmy, mdy, unix-s, unix-ms, unix-us, unix-ns, or a .NET format such as "
            + "'dd.MM.yy HH:mm'. Default: detected.",
    };

    private readonly Option<string?> _decimalSeparator = new Option<string?>("--decimal-separator")
    {
        Description = "The decimal separator of sort numbers. With this option, they may have thousands separators.",
    }.AcceptOnlyFromAmong(".", ",");

    public Option[] All => [_sort, _type, _zone, _format, _decimalSeparator];

    /// <exception cref="UsageException">An option is invalid, or applies to no field.</exception>
    public SortField[] Of(ParseResult parsed)
    {
        var paths = parsed.GetValue(_sort) ?? [];
        if (paths.Contains("")) throw new UsageException("--sort must not be empty");
        _type.NotationOf(parsed).RequireParts("sort", paths.Length);
        var types = _type.Of(parsed);
        var times = new TimeSyntax(ZoneOf(ValueFor(_zone, SortType.Time)), ValueFor(_format, SortType.Time));
        if (times.Format is { } format && TimeSyntax.FaultOf(format) is { } fault)
            throw new UsageException($"--time-format '{format}' {fault}");
        var point = ValueFor(_decimalSeparator, SortType.Number)?[0];
        return [.. paths.Select((path, i) =>
            new SortField(path, i < types.Length ? types[i] : null) { Times = times, DecimalSeparator = point })];

        string? ValueFor(Option<string?> option, SortType type) => parsed.GetValue(option) is var value
            && value is not null && !types.Contains(type)
            ? throw new UsageException($"{option.Name} requires --sort-type {SortSyntax.NameOf(type)}") : value;
    }

    private static ZoneRules? ZoneOf(string? name) => name is null ? null : ZoneRules.Named(name)
        ?? throw new UsageException($"--time-zone '{name}' is neither a zone like Europe/Berlin nor an offset like +01:00");
}
