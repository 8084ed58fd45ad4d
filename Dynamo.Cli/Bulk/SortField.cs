using Dynamo.Cli.Options;
using Dynamo.Client;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Bulk;

/// <summary>The column or JSON path of an import file that holds the sort key, or one part of a tuple.</summary>
/// <param name="Type">Null: a JSON field's own type decides, and a CSV cell is text.</param>
internal sealed record SortField(string Path, SortType? Type = null)
{
    public TimeSyntax Times { get; init; } = TimeSyntax.Default;

    /// <summary>A point or a comma, and then the other one groups digits; null: a point, and no groups.</summary>
    public char? DecimalSeparator { get; init; }
}
