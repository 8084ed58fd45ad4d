using Dynamo.Client.Filters;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;

namespace Dynamo.Client.Indexes;

/// <summary>One generation of a declared index. A record has the entries of all its siblings.</summary>
internal sealed class FieldDefinition(IndexGeneration generation)
    : IndexDefinition(generation.Bucket, generation.Name, generation.Label, new IndexOptions().SweepInterval)
{
    public IndexGeneration Generation => generation;

    /// <exception cref="DynamoBadRequestException">The index is dropped.</exception>
    public IndexDeclaration Declaration
    {
        get => field ??= generation.Declaration ?? throw DynamoBadRequestException.Of(generation.Missing());
        private init;
    }

    public override string HowToBuild => "see 'dynamo admin status'";

    public override bool MayHaveSortKeys => Declaration.SortPath is not null;

    /// <summary>A definition without a generation, which serves only for <see cref="Matches"/>.</summary>
    public static FieldDefinition Of(string bucket, string name, IndexDeclaration declaration) =>
        new(new(bucket, name, Register.Unset)) { Declaration = declaration };

    public override bool IsRetiredIn(ClusterState state) =>
        IndexGeneration.Of(state, Bucket, generation.Name).Register.Follows(generation.Register);

    public override Register BuiltIn(ClusterState state, string site) =>
        state.BucketTable[Bucket].Registers[generation.BuiltRegister(site)];

    public override IndexedRecord Apply(IndexLayout layout, DynamoChange change)
    {
        var values = change.Result.Values;
        var siblings = new FieldTerms[values.Count];
        var entries = new List<DynamoKey>(siblings.Length);
        for (var i = 0; i < siblings.Length; i++)
        {
            siblings[i] = FieldTerms.Of(Declaration, values[i]);
            foreach (var term in siblings[i].Terms) entries.Add(layout.EntryOf(change.Key, term.Key, siblings[i].Sort));
        }
        var fault = change.Result.Data.Count > 0 ? "the value is of a data type"
            : Array.Find(siblings, sibling => sibling.Fault is not null)?.Fault;
        if (fault is not null)
        {
            var sorts = siblings.Where(sibling => sibling.Fault is not null).SelectMany(UnreadableSorts.Of)
                .DefaultIfEmpty(UnreadableSorts.NoLookup);
            foreach (var sort in sorts) entries.Add(layout.EntryOf(change.Key, FieldTerms.UnreadableKey, sort));
        }
        return new(change, entries.Count > 1 ? [.. entries.Distinct()] : [.. entries], IsCertain: true, fault);
    }

    /// <summary>The value has the query's term, and is within its bounds.</summary>
    public bool Matches(ReadOnlyMemory<byte> value, IndexQuery query) => IsMatch(FieldTerms.Of(Declaration, value), query);

    /// <summary>Says why a lookup does not find a record that has its term, and that may be within its bounds.</summary>
    /// <returns>Null: the lookup finds the record, or the record is no match.</returns>
    public string? WhyOmits(GetResult record, IndexQuery query)
    {
        if (record.Values.Any(value => Matches(value, query))) return null;
        foreach (var value in record.Values)
        {
            var whole = FieldTerms.Of(Declaration, value, maxTerms: value.Length);
            if (IsMatch(whole, query)) return $"{Declaration.Path} has more than {FieldTerms.MaxTerms} terms";
            if (whole.HasUnreadableSort && whole.Has(FieldTerm.Of(Declaration, query.Term))) return whole.Fault;
        }
        return null;
    }

    /// <exception cref="DynamoBadRequestException">
    /// The term is not Unicode, or a bound does not fit the sort field.
    /// </exception>
    public IndexSelection SelectionOf(IndexQuery query)
    {
        if (query.IsUnreadable)
        {
            return query is { IsRange: false, Filter: null }
                ? new(FieldTerms.UnreadableKey, all => all with { Limit = query.Limit })
                : throw new DynamoBadRequestException(
                    query.IsRange ? "unreadable values have no sort key, so their lookup takes no bounds"
                    : "a lookup of unreadable values takes no conditions");
        }
        _ = DynamoKey.Utf8Of(query.Term, "term");
        var (term, type) = (FieldTerm.Of(Declaration, query.Term), Declaration.SortType);
        if (query.Prefix is not null && type == IndexSortType.Number)
            throw DynamoBadRequestException.Of(new("a prefix does not apply to numbers: use 'from' and 'below'", "prefix"));
        // A value without a number or a time has the empty sort key, and is in no range.
        var skipsEmpty = type != IndexSortType.Text && query is { From: null, Above: null }
            && (query.To ?? query.Below) is not null;
        var filter = query.Filter is { } given ? Within(given, query) : null;
        return new(term.Key, all => all with
        {
            Prefix = Bound("prefix", query.Prefix, IndexSortType.Text),
            From = Bound("from", query.From, type),
            Above = skipsEmpty ? default(DynamoSortKey) : Bound("above", query.Above, type),
            To = Bound("to", query.To, type),
            Below = Bound("below", query.Below, type),
            Descending = query.Descending,
            Limit = query.Limit,
        })
        {
            Filter = record => (!term.SharesKey || record.Change.Result.Values.Any(value => Matches(value, query)))
                && filter?.Keeps(record.Change.Key, record.Change.Result) is not false,
        };
    }

    /// <summary>A filter to which only the siblings that the lookup finds can be matches.</summary>
    public RecordFilter Within(RecordFilter filter, IndexQuery query) =>
        query.IsUnreadable ? filter : filter with { IsFound = value => Matches(value, query) };

    private bool IsMatch(FieldTerms found, IndexQuery query)
    {
        var bounds = SelectionOf(query).Select!(new(default(DynamoKey))).ToRange();
        return found.Has(FieldTerm.Of(Declaration, query.Term)) && bounds.Contains(DynamoSortKey.FromText(found.Sort).Bytes.Span);
    }

    private DynamoSortKey? Bound(string name, string? text, IndexSortType type)
    {
        if (text is null) return null;
        if (Declaration.SortPath is null)
            throw DynamoBadRequestException.Of(new($"the index {this} has no sort path, so it takes no '{name}'", name));
        return DynamoSortKey.FromText(FieldTerms.EncodeSort(type, text) ?? throw DynamoBadRequestException.Of(
            new($"'{name}' must be {FieldTerms.Expected(type)} (got '{text}')", name, FieldTerms.Expected(type))));
    }
}
