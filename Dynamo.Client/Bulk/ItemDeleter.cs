namespace Dynamo.Client.Bulk;

/// <summary>Deletes items with the contexts that a query has read. The first failure ends the call.</summary>
internal sealed class ItemDeleter(IDynamoClient client, RequestSettings? settings, CancellationToken cancellation)
{
    // Deletes are small, and many at a time share their commits.
    private const int MaxSingleDeletes = 128;
    private const int MaxPagedDeletes = 16_384;

    private readonly PageWriter? _pages = client.Undecorated is { } own ? new(own) : null;
    private long _deleted;
    private volatile bool _isInDoubt;
    private volatile bool _hasFailed;

    private bool IsEnding => _hasFailed || cancellation.IsCancellationRequested;

    /// <returns>The number of items deleted.</returns>
    public async Task<long> RunAsync(IAsyncEnumerable<DynamoItem> items)
    {
        try
        {
            var limit = _pages is null ? MaxSingleDeletes : MaxPagedDeletes;
            await Concurrently.ForEachAsync(items.Select(DeleteOf), limit, RunAsync, cancellation).ConfigureAwait(false);
            return _deleted;
        }
        catch (DynamoException e) when (_deleted > 0 || _isInDoubt)
        {
            throw UnfinishedCall.Failure($"items may remain after {_deleted} were deleted, so repeat the deletion", e);
        }
    }

    // The context is copied, because it may be a part of the message that has the values.
    private Delete DeleteOf(DynamoItem item) => new(this, item.Key, RequestSettings.Removing(settings, item.Result))
    {
        Context = new DynamoContext(item.Result.Context.Token.ToArray()),
    };

    private async Task RunAsync(Delete delete)
    {
        await (_pages?.WriteAsync(delete, DeleteAloneAsync) ?? DeleteAloneAsync(delete)).ConfigureAwait(false);
        if (!delete.IsMissed) Interlocked.Increment(ref _deleted);
    }

    private async Task DeleteAloneAsync(Delete delete)
    {
        delete.IsMissed = true;
        if (_hasFailed) return;
        try
        {
            delete.IsMissed = !await TryDeleteAsync(delete).ConfigureAwait(false);
        }
        catch (DynamoException e)
        {
            _hasFailed = true;
            if (e.MayHaveTakenEffect) _isInDoubt = true;
            throw;
        }
    }

    /// <returns>False: another caller has deleted the item.</returns>
    private async Task<bool> TryDeleteAsync(Delete delete)
    {
        try
        {
            await client.DeleteAsync(delete.Key, delete.Context!.Value, delete.Settings, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (DynamoConditionException)
        {
            // A query of a linearizable bucket may lag behind the item's value.
            return await client.RemoveAsync(delete.Key, settings, cancellation).ConfigureAwait(false);
        }
    }

    private sealed class Delete(ItemDeleter deleter, DynamoKey key, RequestSettings? settings) : PagedWrite(key, bytes: 0)
    {
        public RequestSettings? Settings => settings;

        /// <summary>This call has not deleted the item.</summary>
        public bool IsMissed { get; set; }

        public override bool IsAbandoned => deleter.IsEnding;

        public override BulkWrite Describe() => BulkWrite.Remove(Key, settings);

        public override void RaiseDoubt() => deleter._isInDoubt = true;
    }
}
