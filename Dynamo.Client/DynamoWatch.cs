namespace Dynamo.Client;

/// <summary>Selects the changes of a bucket that has a feed.</summary>
/// <param name="Bucket">The bucket's name.</param>
public sealed record DynamoWatch(string Bucket)
{
    /// <summary>As <see cref="From"/>: every key of the bucket, then its changes.</summary>
    public const string Beginning = "beginning";

    /// <summary>As <see cref="From"/>: the changes after the first page.</summary>
    public const string Now = "now";

    /// <summary>The first bytes of the keys, and of the keys of items. A cursor is valid for one prefix only.</summary>
    public ReadOnlyMemory<byte> Prefix { get; init; }

    /// <summary><see cref="Beginning"/>, <see cref="Now"/>, or the <see cref="FeedPage.Cursor"/> of a page.</summary>
    public string From { get; init; } = Beginning;

    /// <summary>The enumeration ends with the first page that is caught up. Otherwise it never ends.</summary>
    public bool UntilCaughtUp { get; init; }

    /// <summary>The number of recent events that the consumer remembers, to skip the other replicas' copies.</summary>
    internal int MaxRemembered { get; init; } = 200_000;

    /// <summary>False: the cursor outlives the feed's retention; see <see cref="FeedPage.MayLackDeletes"/>.</summary>
    internal bool NeedsDeletes { get; init; } = true;

    /// <summary>Null: all.</summary>
    internal Core.Feeds.SliceSet? Slices { get; init; }

    /// <inheritdoc cref="Proxy.LibrarySettings.InSite"/>
    internal Proxy.SiteConnection? InSite { get; init; }

    internal const int BytesPerRemembered = Core.Feeds.RecentEvents.EntryBytes;
}

/// <summary>The current state of a key or item that has changed.</summary>
/// <param name="Key">The key, for a put or delete.</param>
/// <param name="Result">Its siblings and context, as from a get.</param>
public sealed record DynamoChange(DynamoKey Key, GetResult Result)
{
    /// <summary>The key has no value: it was deleted, or has expired.</summary>
    public bool IsGone => !Result.IsFound;
}

/// <summary>The next changes of a feed. Apply them in order, then save the cursor.</summary>
/// <param name="Changes">Empty if only the cursor has moved. A key is in a page at most once.</param>
/// <param name="Cursor">Resumes the feed after this page, through any node of the same cluster.</param>
/// <param name="IsCaughtUp">
/// The consumer has every write that a majority of primaries held at the previous caught-up page, or when the
/// enumeration began. An idle feed sends such a page at least every ten seconds.
/// </param>
public sealed record FeedPage(IReadOnlyList<DynamoChange> Changes, string Cursor, bool IsCaughtUp)
{
    /// <summary>About the memory that the enumeration holds until the next page is requested, this page included.</summary>
    internal long HeldBytes { get; init; }

    /// <summary>This enumeration has been behind by more than the feed's retention.</summary>
    internal bool MayLackDeletes { get; init; }
}
