using System.Globalization;
using Dynamo.Client;
using Dynamo.Client.Syntax;
using Dynamo.Http.Errors;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Requests;

/// <summary>The parameters of a request's query. A parameter that the route does not know is refused: a typo must not silently keep the default.</summary>
internal sealed class QueryText
{
    // Where a route takes sort-type, these are repeated for each part of a tuple.
    private static readonly string[] TupleNames = [SortNotation.TypeField, "sort", "prefix", "from", "above", "to", "below"];

    private static readonly SortNotation Untyped = new([], IsCommandLine: false);

    private readonly Dictionary<string, List<byte[]>> _values = new(StringComparer.Ordinal);

    /// <param name="known">The names of the route's parameters.</param>
    /// <exception cref="ProblemException">A parameter is unknown, given twice, or not percent-encoded.</exception>
    public QueryText(HttpRequest request, params IReadOnlyCollection<string> known)
    {
        Party = PartyOf(request.HttpContext);
        foreach (var part in (request.QueryString.Value ?? "").TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var sign = part.IndexOf('=', StringComparison.Ordinal);
            var encoded = sign < 0 ? part : part[..sign];
            var name = PercentText.Text(PercentText.Decode(encoded, "query", isQuery: true), "query");
            if (!known.Contains(name))
            {
                var all = known.Count == 0 ? "none" : string.Join(", ", known);
                throw new ProblemException(400, $"{name}: unknown parameter; allowed: {all}", name, all);
            }
            var value = PercentText.Decode(sign < 0 ? "" : part[(sign + 1)..], name, isQuery: true);
            if (!_values.TryAdd(name, [value])) _values[name].Add(value);
        }
        var types = _values.GetValueOrDefault(SortNotation.TypeField);
        foreach (var (name, values) in _values)
        {
            if (values.Count == 1 || name is "where" or "sum" || (types is not null && TupleNames.Contains(name))) continue;
            throw new ProblemException(400, $"{name}: given more than once", name, "once");
        }
        Notation = types is null ? Untyped : new([.. types.Select(TypeOf)], IsCommandLine: false);
    }

    /// <summary>Whose share of the node the request uses: that of its credential, or else of its address.</summary>
    public object? Party { get; }

    /// <summary>How the request writes sort keys and bounds.</summary>
    public SortNotation Notation { get; }

    /// <inheritdoc cref="Party"/>
    public static object? PartyOf(HttpContext http) =>
        http.Features.Get<IParty>()?.Name ?? (object?)http.Connection.RemoteIpAddress;

    public byte[] Bytes(string name) => _values.GetValueOrDefault(name)?[0] ?? [];

    /// <summary>The parts of a sort key or a bound; none: it is not given.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Parts(string name) =>
        _values.TryGetValue(name, out var values) ? [.. values] : [];

    /// <summary>The sort key of the item that the request addresses; null: it addresses a plain key.</summary>
    /// <inheritdoc cref="SortNotation.ItemOf" path="/exception"/>
    public DynamoSortKey? SortKey() => Notation.ItemOf("sort", Parts("sort"));

    /// <exception cref="ProblemException">It is neither true nor false, in any case: Python sends True.</exception>
    public bool Flag(string name) => Text(name) is { } text
        && (bool.TryParse(text, out var isSet) ? isSet : throw ProblemException.Wrong(name, text, "true or false"));

    /// <returns>Null: it is not given.</returns>
    /// <exception cref="ProblemException">It is not UTF-8.</exception>
    public string? Text(string name) => _values.TryGetValue(name, out var values) ? PercentText.Text(values[0], name) : null;

    /// <summary>The values of a parameter that may be repeated.</summary>
    /// <exception cref="ProblemException">One is not UTF-8.</exception>
    public string[] Texts(string name) =>
        _values.TryGetValue(name, out var values) ? [.. values.Select(value => PercentText.Text(value, name))] : [];

    /// <returns>Null: it is not given.</returns>
    /// <exception cref="ProblemException">It is not a number of the range.</exception>
    public int? Number(string name, int min, int max) => Text(name) is not { } text ? null
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max
            ? number : throw ProblemException.Wrong(name, text, $"a whole number from {min} to {max}");

    private static SortType TypeOf(byte[] value)
    {
        var name = PercentText.Text(value, SortNotation.TypeField);
        return SortSyntax.TypeNamed(name) ?? throw ProblemException.Wrong(SortNotation.TypeField, name, "text, hex, number or time");
    }
}
