using Dynamo.Client;
using Dynamo.Client.Typed;

namespace WebApp;

/// <summary>
/// Finds customers by e-mail, in a lookup that follows the customers' feed. Only one instance may follow it: a second
/// one could write an older state after the first has saved its cursor.
/// </summary>
internal sealed class EmailLookup(IDynamoClient dynamo, DynamoBucket<Customer> customers, ILogger<EmailLookup> log)
    : FeedFollower(log)
{
    private const string CursorKey = "email-lookup";

    // A write that timed out may leave a sibling. Failing on it would stop the feed.
    private static readonly IConflictResolver<string> Any = ConflictResolver.Of<string>(siblings => siblings[0]);

    // A collection per address and an item per customer, since an address may pass from one customer to another.
    private readonly DynamoBucket<string> _byEmail = dynamo.Bucket("customers-by-email", DynamoCodec.Text, Any);

    // The reverse entries: an event does not carry the old address.
    private readonly DynamoBucket<string> _emailOf = dynamo.Bucket("email-of-customer", DynamoCodec.Text, Any);
    private readonly DynamoBucket<string> _cursors = dynamo.Bucket("cursors", DynamoCodec.Text, Any);

    public IAsyncEnumerable<string> FindAsync(string email) =>
        _byEmail.Collection(email).QueryAsync().Select(item => item.Value);

    protected override async Task FollowAsync(CancellationToken stop)
    {
        var cursor = (await _cursors.GetAsync(CursorKey, cancellation: stop)).Value;
        if (cursor is null)
        {
            // Rebuild from nothing: the feed may no longer report customers that were deleted long ago.
            await foreach (var id in _emailOf.ListAsync(cancellation: stop)) await SetAsync(id, null, stop);
        }
        await foreach (var page in customers.WatchAsync(cursor ?? DynamoWatch.Beginning, cancellation: stop))
        {
            // A key is in a page at most once, so its changes can be applied in parallel.
            var changes = page.Changes.Where(change => change is { Sort: null, Key.Length: <= 64 });
            await Parallel.ForEachAsync(changes, stop, ApplyAsync);
            // Only now: after a crash, the page is applied again.
            await _cursors.OverwriteAsync(CursorKey, page.Cursor, cancellation: stop);
        }
    }

    protected override Task ForgetCursorAsync(CancellationToken stop) => _cursors.RemoveAsync(CursorKey, cancellation: stop);

    private async ValueTask ApplyAsync(VersionedChange<Customer> change, CancellationToken stop)
    {
        if (change.Error is { } error) log.LogWarning("A customer is left out of the lookup: {Reason}", error.Message);
        var email = change.Error is null ? change.Value?.Email : null;
        await SetAsync(change.Key, Customer.IsEmail(email) ? email : null, stop);
    }

    // An item exists only while the reverse entry names it, so a crash between these writes leaves none behind.
    private async Task SetAsync(string id, string? email, CancellationToken stop)
    {
        var old = (await _emailOf.GetAsync(id, cancellation: stop)).Value;
        if (old is not null && old != email) await _byEmail.Collection(old).RemoveAsync(id, cancellation: stop);
        if (email is null)
        {
            await _emailOf.RemoveAsync(id, cancellation: stop);
            return;
        }
        await _emailOf.OverwriteAsync(id, email, cancellation: stop);
        await _byEmail.Collection(email).OverwriteAsync(id, id, cancellation: stop);
    }
}
