using Dynamo.Core.Indexes;

namespace Dynamo.Client.Indexes;

/// <summary>Reads one page of a lookup in a declared index.</summary>
internal class DeclaredLookup(DynamoClient client, string bucket, string name, IndexQuery query, string token, CancellationToken stop)
    : Lookup<QueryPage>(client, token, client.TimeoutOf(new(Timeout: query.Timeout)), stop)
{
    private readonly DynamoClient _client = client;

    /// <summary>The generation that the latest attempt has read.</summary>
    public FieldDefinition Definition { get; private set; } = null!;

    protected override bool AllowsStale => query.AllowStale;

    protected override bool MustCatchUp { get; } = query.CatchUp && token == "";

    /// <exception cref="DynamoBadRequestException">A name is invalid.</exception>
    public static void CheckNames(string bucket, string name)
    {
        ArgumentNullException.ThrowIfNull(bucket);
        if (IndexGeneration.ValidateNames(bucket, name) is { } bad) throw DynamoBadRequestException.Of(bad);
    }

    protected override async Task<(OpenIndex Index, IndexSelection Selection)> OpenAsync()
    {
        CheckNames(bucket, name);
        var open = await OpenGeneration.OpenAsync(_client, bucket, name, isFresh: MustCatchUp, query.Party, Stop).ConfigureAwait(false);
        Definition = open.Definition;
        return (open, Definition.SelectionOf(query) with { Party = query.Party });
    }

    protected override async Task<bool> MayOmitAsync(IndexReader reader, IndexStore store)
    {
        if (query.IsUnreadable) return false;
        DynamoChange? omitted;
        try
        {
            omitted = await FindOmittedAsync(reader, store).ConfigureAwait(false);
        }
        // Those entries have their own partition, whose outage must not fail the lookups of all terms.
        catch (DynamoException e) when (e is DynamoQuorumException or DynamoUnavailableException)
        {
            return true;
        }
        if (omitted is null || AllowsStale) return omitted is not null;
        throw new DynamoFormatException(
            $"the index {Definition} would leave out the record {omitted.Key}, which has the term "
            + $"({Definition.WhyOmits(omitted.Result, query)}): repair or delete the record, or allow a stale result",
            omitted.Result.Context);
    }

    protected override QueryPage PageOf(FoundRecords found, bool mayBeStale)
    {
        var items = found.Records.Select(record =>
            new DynamoItem(record.Change.Key, record.Change.Result with { MayBeStale = mayBeStale }));
        return new([.. items], found.Next) { MayBeStale = mayBeStale, Examined = found.Examined };
    }

    private async Task<DynamoChange?> FindOmittedAsync(IndexReader reader, IndexStore store)
    {
        foreach (var sort in UnreadableSorts.ToCheck(FieldTerm.Of(Definition.Declaration, query.Term), query.IsRange))
        {
            var omitted = await reader.FindUnreadableAsync(
                store, store.Layout.QueryOf(FieldTerms.UnreadableKey, all => all with { From = sort, To = sort }),
                record => Definition.WhyOmits(record.Change.Result, query) is not null, Stop).ConfigureAwait(false);
            if (omitted is not null) return omitted.Change;
        }
        return null;
    }
}
