namespace Dynamo.Client.Indexes;

/// <summary>An index by a function. A lookup that finds it behind indexes the missing changes itself.</summary>
internal sealed class OpenFunctionIndex(DynamoClient client, IndexDefinition definition, IndexFollower follower)
    : OpenIndex(client, definition)
{
    public IndexDefinition Definition { get; } = definition;

    /// <inheritdoc cref="IndexOptions.AllowStale"/>
    public bool AllowsStale { get; init; }

    protected override Task CatchUpOnceAsync() => follower.FollowAsync(applied: null, CancellationToken.None);
}

/// <summary>Reads one page of a lookup in an index by a function.</summary>
internal sealed class FunctionLookup<T>(
    DynamoClient client, OpenFunctionIndex index, IndexSelection selection, string token, CancellationToken stop)
    : Lookup<IndexPage<T>>(client, token, client.Timeout, stop)
{
    protected override bool AllowsStale => index.AllowsStale;

    protected override Task<(OpenIndex Index, IndexSelection Selection)> OpenAsync() =>
        Task.FromResult<(OpenIndex, IndexSelection)>((index, selection));

    protected override async Task<bool> MayOmitAsync(IndexReader reader, IndexStore store)
    {
        var unreadable = await reader.FindUnreadableAsync(store, new(store.Layout.Unreadable), _ => true, Stop).ConfigureAwait(false);
        if (unreadable is null || AllowsStale) return unreadable is not null;
        throw new DynamoFormatException(
            $"the index {index.Definition} cannot read the record {unreadable.Change.Key}, which may match ({unreadable.Failure}): "
            + "repair or delete the record, or set IndexOptions.AllowStale",
            unreadable.Change.Result.Context);
    }

    protected override IndexPage<T> PageOf(FoundRecords found, bool mayBeStale) =>
        new([.. found.Records.Select(record => FunctionDefinition<T>.MatchOf(record).Marked(mayBeStale))], found.Next)
        { MayBeStale = mayBeStale, Examined = found.Examined };
}
