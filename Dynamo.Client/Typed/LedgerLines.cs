namespace Dynamo.Client.Typed;

/// <summary>The items of a ledger. Every request goes to a majority of primaries, and no line expires.</summary>
internal sealed class LedgerLines<TLine>(DynamoCollection<TLine> items)
{
    private readonly DynamoBucket<TLine> _bucket = items.Bucket;

    public DynamoCollection<TLine> Items => items;

    public PendingLine Encoded(string id, TLine line) => new(id, _bucket.Encoded(line));

    public TLine Decoded(PendingLine pending) => Decoded(pending.Id, new([pending.Line], DynamoContext.None, Answered: 0));

    public TLine Decoded(string id, GetResult got) => _bucket.At(id).Resolved(items.Key, got).Value!;

    /// <param name="id">The operation's id.</param>
    /// <param name="turn">The settings of the document's turn. Null: the request is outside of it.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public Task<GetResult> GetAsync(string id, RequestSettings? turn, CancellationToken cancellation) =>
        _bucket.Client.GetAsync(KeyOf(id), MajorityIn(turn), cancellation);

    public Task<PutResult> PutAsync(PendingLine line, DynamoContext context, RequestSettings? turn, CancellationToken cancellation) =>
        _bucket.Client.PutAsync(KeyOf(line.Id), line.Line, context, _bucket.WithType(MajorityIn(turn)), cancellation);

    public async Task<bool> AnyAsync(RequestSettings? turn, CancellationToken cancellation) =>
        await items.QueryAsync(all => all with { Limit = 1, ErrorsPerItem = true }, MajorityIn(turn), cancellation)
            .AnyAsync(cancellation).ConfigureAwait(false);

    /// <summary>Writes the pending lines, and the lines of some former ids again.</summary>
    /// <returns>The ids whose writes were acknowledged.</returns>
    public async Task<HashSet<string>> CompleteAsync(LedgerLog log, RequestSettings turn)
    {
        // Its lines may be being erased.
        if (log.IsClosed) return [];
        // Several calls may wait for this.
        var cancellation = CancellationToken.None;
        var written = await Task.WhenAll([.. log.Pending.Select(WriteAsync), .. log.DueFormer.Select(RewriteAsync)])
            .ConfigureAwait(false);
        return written.OfType<string>().ToHashSet(StringComparer.Ordinal);

        // A line that the get finds may be on a minority. The get only keeps the put from adding a sibling.
        async Task<string?> WriteAsync(PendingLine line)
        {
            var got = await GetAsync(line.Id, turn, cancellation).ConfigureAwait(false);
            await PutAsync(line, got.Context, turn, cancellation).ConfigureAwait(false);
            return line.Id;
        }

        async Task<string?> RewriteAsync(string id)
        {
            var got = await DynamoResult.OfAsync(GetAsync(id, turn, cancellation)).ConfigureAwait(false);
            if (got.Value is not { Values: [var first, ..] } found) return null;
            // The put would replace differing siblings by one of them.
            var isOneValue = found.Values.All(value => value.Span.SequenceEqual(first.Span));
            await PutAsync(new(id, first), isOneValue ? found.Context : DynamoContext.None, turn, cancellation).ConfigureAwait(false);
            return id;
        }
    }

    private static RequestSettings MajorityIn(RequestSettings? turn) => RequestSettings.Majority.InTurn(turn?.Library.Waiters);

    private DynamoKey KeyOf(string id) => _bucket.At(id).Key(items.Key);
}
