using Dynamo.Core.Errors;
using Dynamo.Core.Indexes;

namespace Dynamo.Client.Indexes;

/// <summary>Carries out a <see cref="DynamoClient"/>'s requests to one declared index.</summary>
internal sealed class DeclaredLookups(DynamoClient client, string bucket, string name)
{
    /// <exception cref="DynamoBadRequestException">A name is invalid.</exception>
    public static DeclaredLookups Of(DynamoClient client, string bucket, string name)
    {
        CheckNames(bucket, name);
        return new(client, bucket, name);
    }

    /// <inheritdoc cref="Of"/>
    public static void CheckNames(string bucket, string name)
    {
        ArgumentNullException.ThrowIfNull(bucket);
        if (IndexGeneration.ValidateNames(bucket, name) is { } bad) throw DynamoBadRequestException.Of(bad);
    }

    public async Task<IndexStatus> StatusAsync(CancellationToken cancellation)
    {
        var open = await OpenAsync(isFresh: false, cancellation).ConfigureAwait(false);
        return await open.Reader.StatusAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Calls a function around each attempt to read the page, but not around the waits between them.</summary>
    public async Task<T> ReadPageAsync<T>(
        IndexQuery query, string token, Func<Func<Task<QueryPage>>, IndexDeclaration, Task<T>> around,
        CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(query);
        ArgumentNullException.ThrowIfNull(token);
        var (deadline, catchesUp) =
            (client.Now + client.TimeoutOf(new(Timeout: query.Timeout)), query.CatchUp && token == "");
        return await IndexReader.WhenReadyAsync(client, deadline, async () =>
        {
            var open = await OpenAsync(isFresh: catchesUp, stop, query.Party).ConfigureAwait(false);
            var selection = open.Definition.SelectionOf(query) with { Party = query.Party };
            var mayBeStale = await PrepareAsync(open).ConfigureAwait(false);
            return await around(() => ReadAsync(open, selection, mayBeStale), open.Definition.Declaration)
                .ConfigureAwait(false);
        }, stop).ConfigureAwait(false);

        async Task<bool> PrepareAsync(OpenGeneration open)
        {
            var catchUp = () => open.CatchUpAsync(deadline, stop, query.Party);
            if (!catchesUp)
            {
                return await open.Freshness.PrepareLookupAsync(query.AllowStale ? null : catchUp, query.Party, stop)
                    .ConfigureAwait(false);
            }
            await open.Freshness.CatchUpAsync(catchUp).ConfigureAwait(false);
            return false;
        }

        async Task<QueryPage> ReadAsync(OpenGeneration open, IndexSelection selection, bool mayBeStale)
        {
            var (records, next) = await open.Reader.PageAsync(selection, token, stop).ConfigureAwait(false);
            // The page has shown that the index is complete, so every unreadable record has its entry.
            mayBeStale |= await MayOmitAsync(open, query, stop).ConfigureAwait(false);
            var items = records.Select(record => record.Change)
                .Select(change => new DynamoItem(change.Key, change.Result with { MayBeStale = mayBeStale }));
            return new([.. items], next) { MayBeStale = mayBeStale };
        }
    }

    /// <returns>The page must be marked: it leaves out a record, or the entries that would show that cannot be read.</returns>
    /// <exception cref="DynamoFormatException">It leaves out a record, and the query allows no stale result.</exception>
    private static async Task<bool> MayOmitAsync(OpenGeneration open, IndexQuery query, CancellationToken stop)
    {
        if (query.IsUnreadable) return false;
        DynamoChange? omitted;
        try
        {
            omitted = await FindOmittedAsync(open, query, stop).ConfigureAwait(false);
        }
        // Those entries have their own partition, whose outage must not fail the lookups of all terms.
        catch (DynamoException e) when (e is DynamoQuorumException or DynamoUnavailableException)
        {
            return true;
        }
        if (omitted is not null && !query.AllowStale) throw Refusal(open.Definition, omitted, query);
        return omitted is not null;
    }

    private static async Task<DynamoChange?> FindOmittedAsync(OpenGeneration open, IndexQuery query, CancellationToken stop)
    {
        var index = open.Definition;
        foreach (var sort in UnreadableSorts.ToCheck(FieldTerm.Of(index.Declaration, query.Term), query.IsRange))
        {
            var omitted = await open.Reader.FindUnreadableAsync(
                layout => layout.QueryOf(FieldTerms.UnreadableKey, all => all with { From = sort, To = sort }),
                record => index.WhyOmits(record.Change.Result, query) is not null, stop, query.Party).ConfigureAwait(false);
            if (omitted is not null) return omitted.Change;
        }
        return null;
    }

    private static DynamoFormatException Refusal(FieldDefinition index, DynamoChange omitted, IndexQuery query) => new(
        $"the index {index} would leave out the record {omitted.Key}, which has the term "
        + $"({index.WhyOmits(omitted.Result, query)}): repair or delete the record, or allow a stale result",
        omitted.Result.Context);

    // The index may have been declared since the client's last directory.
    private async Task<OpenGeneration> OpenAsync(bool isFresh, CancellationToken stop, object? party = null)
    {
        var site = await client.CurrentSiteAsync(stop).ConfigureAwait(false);
        var state = (await client.DirectoryAsync(site, stop).ConfigureAwait(false)).State;
        if (OpenGeneration.Of(client, site, state, bucket, name) is { } known && !isFresh) return known;
        state = await client.LatestStateAsync(site, first: null, stop).ConfigureAwait(false);
        if (OpenGeneration.Of(client, site, state, bucket, name) is { } latest) return latest;
        // The directory hides the buckets that the credential may not read.
        var settings = new RequestSettings(R: 1) { Party = party };
        var probe = await client.TryGetAsync(new(name, bucket), settings, stop).ConfigureAwait(false);
        throw probe.Error is { Code: FailureCodes.Forbidden } refusal
            ? refusal : MissingIndex.Refusal(state, bucket, name);
    }
}
