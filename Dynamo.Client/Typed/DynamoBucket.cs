using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using Dynamo.Client.Bulk;
using Dynamo.Core.Buckets;
using Dynamo.Core.Errors;

namespace Dynamo.Client.Typed;

/// <summary>A bucket of values of one type, with keys of text; made by <see cref="TypedBuckets"/>.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed partial class DynamoBucket<T>
{
    private readonly IDynamoClient _client;
    private readonly IDynamoCodec<T> _codec;
    private readonly IConflictResolver<T> _resolver;

    // Set in the views through which a DynamoCollection reaches its items.
    private readonly DynamoSortKey? _sort;

    internal DynamoBucket(
        IDynamoClient client, string name, IDynamoCodec<T> codec, IConflictResolver<T> resolver, DynamoSortKey? sort = null) =>
        (_client, Name, _codec, _resolver, _sort) = (client, name, codec, resolver, sort);

    /// <summary>The bucket's name.</summary>
    public string Name { get; }

    internal IDynamoClient Client => _client;

    /// <summary>What the program has declared for the bucket. Null: it is not a declared bucket.</summary>
    internal Schema.BucketNeeds? Needs { get; private init; }

    /// <summary>Null: the codec is not the document codec.</summary>
    internal StoredNames? StoredNames => StoredNames.Of(_codec);

    /// <returns>Null: an update of these values to the written one keeps their names and numbers.</returns>
    internal string? WhyAlters(GetResult got, ReadOnlyMemory<byte> written) => _codec is DocumentCodec<T> document
        ? got.Values.Select(value => document.WhyAlters(value, written)).FirstOrDefault(reason => reason is not null)
        : null;

    private bool RequiresLinearizable { get; init; }

    /// <summary>
    /// A view of the bucket in which every request has <see cref="RequestSettings.RequireLinearizable"/>.
    /// </summary>
    /// <example><code>
    /// var names = dynamo.Bucket("names", DynamoCodec.Text).RequireLinearizable();
    /// </code></example>
    public DynamoBucket<T> RequireLinearizable() =>
        new(_client, Name, _codec, _resolver, _sort) { RequiresLinearizable = true, Needs = Needs };

    /// <summary>A view whose requests and lookups fail unless the cluster has what they rely on.</summary>
    internal DynamoBucket<T> Requiring(Schema.BucketNeeds needs) =>
        new(_client, Name, _codec, _resolver, _sort) { RequiresLinearizable = needs.Linearizable, Needs = needs };

    /// <summary>The items of a key: values with sort keys, which a query reads in order.</summary>
    /// <param name="key">At least 1 byte of UTF-8.</param>
    public DynamoCollection<T> Collection(string key) => new(_client, this, NotNull.Of(key));

    /// <summary>Reads a key. Siblings are resolved; they stay in the store until a put with the context replaces them.</summary>
    /// <param name="key">At least 1 byte of UTF-8.</param>
    /// <param name="settings">Overrides of the bucket's options for this request.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoFormatException">A value is not one of this type.</exception>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public async Task<Versioned<T>> GetAsync(string key, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        Resolved(key, await _client.GetAsync(Key(key), WithDemand(settings), cancellation).ConfigureAwait(false));

    /// <inheritdoc cref="BatchReads.GetBatchAsync" path="/*[not(self::param)]"/>
    /// <param name="keys">The keys. A key may repeat.</param>
    /// <param name="settings">Overrides of the bucket's options for each get.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public async Task<IReadOnlyList<Versioned<T>>> GetBatchAsync(
        IEnumerable<string> keys, RequestSettings? settings = null, CancellationToken cancellation = default)
    {
        string[] all = [.. NotNull.Of(keys)];
        var results = await _client.GetBatchAsync(all.Select(Key), WithDemand(settings), cancellation).ConfigureAwait(false);
        return [.. all.Zip(results, Resolved)];
    }

    /// <summary>Writes a value that replaces everything its context has seen.</summary>
    /// <inheritdoc cref="DynamoClient.PutAsync"/>
    public Task<PutResult> PutAsync(string key, T value, DynamoContext context, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _client.PutAsync(Key(key), Encoded(value), context, WithType(settings), cancellation);

    /// <inheritdoc cref="DynamoClient.OverwriteAsync"/>
    public Task<PutResult> OverwriteAsync(
        string key, T value, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _client.OverwriteAsync(Key(key), Encoded(value), WithType(settings), cancellation);

    /// <inheritdoc cref="DynamoClient.RemoveAsync"/>
    public Task<bool> RemoveAsync(
        string key, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _client.RemoveAsync(Key(key), WithDemand(settings), cancellation);

    /// <summary>Writes a value if the key has none.</summary>
    /// <inheritdoc cref="DynamoClient.PutIfAbsentAsync"/>
    public Task<PutResult> PutIfAbsentAsync(string key, T value, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _client.PutIfAbsentAsync(Key(key), Encoded(value), WithType(settings), cancellation);

    /// <summary>Writes a value if the context has seen all that the key holds.</summary>
    /// <inheritdoc cref="DynamoClient.PutIfUnchangedAsync"/>
    public Task<PutResult> PutIfUnchangedAsync(string key, T value, DynamoContext context, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _client.PutIfUnchangedAsync(Key(key), Encoded(value), context, WithType(settings), cancellation);

    /// <summary>Deletes everything that the context has seen.</summary>
    /// <inheritdoc cref="DynamoClient.DeleteAsync"/>
    public Task<PutResult> DeleteAsync(string key, DynamoContext context, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _client.DeleteAsync(Key(key), context, WithDemand(settings), cancellation);

    /// <summary>Deletes a key if the context has seen all that it holds.</summary>
    /// <inheritdoc cref="DynamoClient.DeleteIfUnchangedAsync"/>
    public Task<PutResult> DeleteIfUnchangedAsync(string key, DynamoContext context, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _client.DeleteIfUnchangedAsync(Key(key), context, WithDemand(settings), cancellation);

    /// <summary>As <see cref="GetAsync"/>, with a <see cref="DynamoException"/> in the result in place of thrown.</summary>
    /// <inheritdoc cref="GetAsync" path="/param"/>
    public Task<DynamoResult<Versioned<T>>> TryGetAsync(string key, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        DynamoResult.OfAsync(GetAsync(key, settings, cancellation));

    /// <summary>As <see cref="PutAsync"/>, with a <see cref="DynamoException"/> in the result in place of thrown.</summary>
    /// <inheritdoc cref="DynamoClient.PutAsync" path="/param"/>
    public Task<DynamoResult<PutResult>> TryPutAsync(
        string key, T value, DynamoContext context, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        DynamoResult.OfAsync(PutAsync(key, value, context, settings, cancellation));

    /// <summary>As <see cref="OverwriteAsync"/>, with a <see cref="DynamoException"/> in the result.</summary>
    /// <inheritdoc cref="OverwriteAsync" path="/param"/>
    public Task<DynamoResult<PutResult>> TryOverwriteAsync(
        string key, T value, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        DynamoResult.OfAsync(OverwriteAsync(key, value, settings, cancellation));

    /// <summary>As <see cref="PutIfAbsentAsync"/>, with a <see cref="DynamoException"/> in the result.</summary>
    /// <inheritdoc cref="PutIfAbsentAsync" path="/param"/>
    public Task<DynamoResult<PutResult>> TryPutIfAbsentAsync(
        string key, T value, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        DynamoResult.OfAsync(PutIfAbsentAsync(key, value, settings, cancellation));

    /// <summary>As <see cref="PutIfUnchangedAsync"/>, with a <see cref="DynamoException"/> in the result.</summary>
    /// <inheritdoc cref="PutIfUnchangedAsync" path="/param"/>
    public Task<DynamoResult<PutResult>> TryPutIfUnchangedAsync(
        string key, T value, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        DynamoResult.OfAsync(PutIfUnchangedAsync(key, value, context, settings, cancellation));

    /// <summary>As <see cref="DeleteAsync"/>, with a <see cref="DynamoException"/> in the result.</summary>
    /// <inheritdoc cref="DeleteAsync" path="/param"/>
    public Task<DynamoResult<PutResult>> TryDeleteAsync(
        string key, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        DynamoResult.OfAsync(DeleteAsync(key, context, settings, cancellation));

    /// <summary>As <see cref="DeleteIfUnchangedAsync"/>, with a <see cref="DynamoException"/> in the result.</summary>
    /// <inheritdoc cref="DeleteIfUnchangedAsync" path="/param"/>
    public Task<DynamoResult<PutResult>> TryDeleteIfUnchangedAsync(
        string key, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        DynamoResult.OfAsync(DeleteIfUnchangedAsync(key, context, settings, cancellation));

    /// <summary>
    /// Reads a key, changes its value, and writes it if nobody else has written meanwhile; otherwise it reads and changes again. Concurrent updates of a key
    /// come one after the other, and make no siblings while the nodes agree on who is up (docs/use/compare-and-set.md).
    /// In a linearizable bucket, they never do.
    /// </summary>
    /// <remarks>
    /// The value keeps its content type and encoding, unless the settings name others. Unless they name a TTL, it also
    /// keeps its expiry, or gets the bucket's TTL if that is later. A value that never expires stays so.
    /// </remarks>
    /// <param name="key">At least 1 byte of UTF-8.</param>
    /// <param name="mutate">
    /// Gets the value, or the default when there is none, and returns the next one. It may be called several times, so it should do nothing else.
    /// </param>
    /// <param name="settings">Overrides of the bucket's options for each request.</param>
    /// <param name="maxTries">From 1. Tries are a few milliseconds apart at first, and twice as far each time.</param>
    /// <param name="cancellation">Cancels the wait; the last put may still take effect.</param>
    /// <returns>The value written, with the context of its put.</returns>
    /// <exception cref="DynamoOverloadedException">The key is so busy that the update got no turn, or lost each try.</exception>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public Task<Versioned<T>> UpdateAsync(
        string key, Func<T?, T> mutate, RequestSettings? settings = null, int maxTries = 20, CancellationToken cancellation = default) =>
        AlwaysUpdateAsync(key, mutate, settings, keepsTtl: false, maxTries, cancellation);

    /// <summary>As <see cref="UpdateAsync"/>, but an existing value keeps its expiry exactly.</summary>
    /// <remarks>The TTL of the settings or the bucket applies only if the update creates the value.</remarks>
    /// <inheritdoc cref="UpdateAsync" path="/*[self::param or self::returns or self::exception]"/>
    public Task<Versioned<T>> UpdateKeepingTtlAsync(
        string key, Func<T?, T> mutate, RequestSettings? settings = null, int maxTries = 20,
        CancellationToken cancellation = default) =>
        AlwaysUpdateAsync(key, mutate, settings, keepsTtl: true, maxTries, cancellation);

    /// <summary>As <see cref="UpdateAsync"/>, but writes nothing unless the current value meets a condition.</summary>
    /// <remarks>
    /// If another writer was first, the condition is tested again on that writer's value. A declined update leaves the
    /// key as it is, with its siblings and its expiry.
    /// </remarks>
    /// <param name="key">At least 1 byte of UTF-8.</param>
    /// <param name="condition">Gets the value, or the default when there is none. False declines the update.</param>
    /// <param name="mutate">Gets a value that met the condition, and returns the next one. It may run several times.</param>
    /// <param name="settings">Overrides of the bucket's options for each request.</param>
    /// <param name="keepsTtl">Whether an existing value keeps its expiry, as in <see cref="UpdateKeepingTtlAsync"/>.</param>
    /// <param name="maxTries">From 1. Tries are a few milliseconds apart at first, and twice as far each time.</param>
    /// <param name="cancellation">Cancels the wait; the last put may still take effect.</param>
    /// <returns>Whether the update wrote, and the value that it wrote or declined to change.</returns>
    /// <inheritdoc cref="UpdateAsync" path="/exception"/>
    public async Task<UpdateOutcome<T>> UpdateIfAsync(
        string key, Func<T?, bool> condition, Func<T?, T> mutate, RequestSettings? settings = null, bool keepsTtl = false,
        int maxTries = 20, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(condition);
        ArgumentNullException.ThrowIfNull(mutate);
        var update = new PlainUpdate<T>(this, key, condition, mutate);
        return await update.RunAsync(settings, keepsTtl, maxTries, cancellation).ConfigureAwait(false);
    }

    /// <summary>Reads many keys, some at a time, and gives each result as it comes. A key that fails does not end the others.</summary>
    /// <param name="keys">The keys.</param>
    /// <param name="settings">Overrides of the bucket's options for each request.</param>
    /// <param name="cancellation">Ends the reading.</param>
    public IAsyncEnumerable<KeyResult<Versioned<T>>> GetManyAsync(IEnumerable<string> keys, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        ManyAsync(NotNull.Of(keys), (key, token) => GetAsync(key, settings, token), ResultOf, cancellation);

    /// <summary>Overwrites the keys of a stream of any length. Those of one key are written in order.</summary>
    /// <param name="values">Read only as fast as they are stored. A value that the codec refuses ends the stream.</param>
    /// <param name="options">Limits and callbacks.</param>
    /// <param name="settings">Overrides of the bucket's options for each write.</param>
    /// <param name="cancellation">Stops the call. Writes in flight may still take effect.</param>
    /// <inheritdoc cref="BulkWrites.WriteAllAsync(IDynamoClient, IAsyncEnumerable{BulkWrite}, BulkOptions, CancellationToken)"
    ///     path="/*[self::remarks or self::exception]"/>
    [SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their required parameters.")]
    public Task<BulkProgress> WriteAllAsync(
        IAsyncEnumerable<KeyValuePair<string, T>> values, BulkOptions? options = null, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        _client.WriteAllAsync(
            NotNull.Of(values).Select(v => BulkOverwrite(v.Key, v.Value, settings)), options, cancellation);

    /// <inheritdoc cref="WriteAllAsync(IAsyncEnumerable{KeyValuePair{string, T}}, BulkOptions, RequestSettings, CancellationToken)"/>
    [SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their required parameters.")]
    public Task<BulkProgress> WriteAllAsync(
        IEnumerable<KeyValuePair<string, T>> values, BulkOptions? options = null, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        WriteAllAsync(NotNull.Of(values).ToAsyncEnumerable(), options, settings, cancellation);

    /// <summary>Lists the keys of the bucket; those that are not UTF-8 are left out.</summary>
    /// <remarks>
    /// A string cannot name an item, so the listing fails with a <see cref="DynamoBadRequestException"/> when it meets
    /// one. <see cref="IDynamoClient.ListAsync"/> lists both kinds of key.
    /// </remarks>
    /// <inheritdoc cref="DynamoClient.ListAsync"/>
    public async IAsyncEnumerable<string> ListAsync(string prefix = "", RequestSettings? settings = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var keys = _client.ListAsync(Name, Encoding.UTF8.GetBytes(prefix), WithDemand(settings), cancellation);
        await foreach (var key in keys.ConfigureAwait(false))
        {
            if (key.Sort is not null)
            {
                throw DynamoBadRequestException.Of(new(
                    $"a typed bucket cannot list the item {key}: use IDynamoClient.ListAsync, or query its collection",
                    "sort", Code: FailureCodes.Unsupported));
            }
            if (System.Text.Unicode.Utf8.IsValid(key.Bytes.Span)) yield return Encoding.UTF8.GetString(key.Bytes.Span);
        }
    }

    /// <summary>
    /// Follows the changes of the bucket's keys and items, as <see cref="DynamoClient.WatchAsync"/> does. Keys that are
    /// not UTF-8 are left out. A value that cannot be read does not end the feed: see <see cref="VersionedChange{T}"/>.
    /// </summary>
    /// <param name="from"><see cref="DynamoWatch.Beginning"/>, <see cref="DynamoWatch.Now"/>, or a page's cursor.</param>
    /// <param name="prefix">The start of the keys. A cursor is valid for one prefix only.</param>
    /// <param name="untilCaughtUp">Ends with the first page that is caught up. Otherwise the feed never ends.</param>
    /// <param name="settings">Only the timeout applies: the feed fails once a majority has been missing for so long.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    /// <inheritdoc cref="DynamoClient.WatchAsync" path="/exception"/>
    public IAsyncEnumerable<VersionedFeedPage<T>> WatchAsync(
        string from = DynamoWatch.Beginning, string prefix = "", bool untilCaughtUp = false,
        RequestSettings? settings = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(from);
        ArgumentNullException.ThrowIfNull(prefix);
        var watch = new DynamoWatch(Name)
        {
            From = from,
            Prefix = DynamoKey.Utf8Of(prefix, "prefix"),
            UntilCaughtUp = untilCaughtUp,
        };
        return _client.WatchAsync(watch, settings, cancellation).Select(page => new VersionedFeedPage<T>(
            [.. page.Changes.Where(change => System.Text.Unicode.Utf8.IsValid(change.Key.Bytes.Span))
                .Select(change => new VersionedChange<T>(this, change))],
            page.Cursor, page.IsCaughtUp));
    }

    /// <summary>A view in which each key stands for its item with this sort key.</summary>
    internal DynamoBucket<T> At(DynamoSortKey sort) =>
        new(_client, Name, _codec, _resolver, sort) { RequiresLinearizable = RequiresLinearizable, Needs = Needs };

    /// <summary>The settings of a request through this view.</summary>
    internal RequestSettings? WithDemand(RequestSettings? settings)
    {
        if (RequiresLinearizable) return (settings ?? RequestSettings.Default) with { RequireLinearizable = true };
        if (Needs?.Conflicts != ConflictMode.Siblings) return settings;
        settings ??= RequestSettings.Default;
        return settings with { Library = settings.Library with { RequiresSiblings = true } };
    }

    private async Task<Versioned<T>> AlwaysUpdateAsync(
        string key, Func<T?, T> mutate, RequestSettings? settings, bool keepsTtl, int maxTries,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(mutate);
        var update = new PlainUpdate<T>(this, key, static _ => true, mutate);
        var outcome = await update.RunAsync(settings, keepsTtl, maxTries, cancellation).ConfigureAwait(false);
        return outcome.Current;
    }

    private static KeyResult<TValue> ResultOf<TValue>(string key, DynamoResult<TValue> result)
        where TValue : class => new(key, result.Value, result.Error);

    internal static IAsyncEnumerable<TResult> ManyAsync<TItem, TValue, TResult>(
        IEnumerable<TItem> items, Func<TItem, CancellationToken, Task<TValue>> act,
        Func<TItem, DynamoResult<TValue>, TResult> resultOf, CancellationToken cancellation)
        where TValue : class => Concurrently.SelectAsync(
            items.ToAsyncEnumerable(), BatchReads.MaxInFlight,
            async (item, token) => resultOf(item, await DynamoResult.OfAsync(act(item, token)).ConfigureAwait(false)),
            cancellation);

    internal BulkWrite BulkOverwrite(string key, T value, RequestSettings? settings) =>
        BulkWrite.Overwrite(Key(key), Encoded(value), WithType(settings));

    internal Versioned<T> Resolved(string key, GetResult got)
    {
        if (got.Data.Count > 0) throw new DynamoFormatException($"{Subject(key)} holds a value of a data type", got.Context);
        var siblings = Decoded(key, got);
        if (siblings.Length == 0) return new Versioned<T>(false, default, got.Context, 0) { MayBeStale = got.MayBeStale };
        // Equal siblings are no conflict. An application's own resolver still gets them all: it may add them up.
        var isSettled = siblings.Length == 1
            || (_resolver is ConflictResolver.Refusal<T> && got.Values.All(v => v.Span.SequenceEqual(got.Values[0].Span)));
        // The resolver cannot name the key.
        if (!isSettled && _resolver is ConflictResolver.Refusal<T>)
            throw new DynamoConflictException(siblings.Length, Subject(key));
        return new Versioned<T>(true, isSettled ? siblings[0] : _resolver.Resolve(siblings), got.Context, siblings.Length)
        { MayBeStale = got.MayBeStale, Ttl = KeptMetadata.RemainingTtl(got) };
    }

    /// <summary>The settings of a put whose value the codec has encoded.</summary>
    internal RequestSettings? WithType(RequestSettings? settings)
    {
        var type = settings?.ContentType ?? _codec.ContentType;
        var ownsValue = _client.TakesOwnedValues;
        if (type != settings?.ContentType || ownsValue)
        {
            settings ??= RequestSettings.Default;
            settings = settings with { ContentType = type, Library = settings.Library with { OwnsValue = ownsValue } };
        }
        return WithDemand(settings);
    }

    internal T Decoded(ReadOnlyMemory<byte> bytes) => _codec.Decode(bytes);

    internal T[] Decoded(string key, GetResult got)
    {
        try
        {
            return [.. got.Values.Select(_codec.Decode)];
        }
        catch (FormatException e)
        {
            throw new DynamoFormatException($"{Subject(key)}: {e.Message}", got.Context, e);
        }
    }

    /// <summary>Bytes that nobody changes. A null value is refused, because nobody could read it.</summary>
    internal ReadOnlyMemory<byte> Encoded(T value)
    {
        if (value is null) throw new ArgumentNullException(nameof(value));
        var bytes = _codec.Encode(value);
        return DynamoCodec.MakesOwnBytes(_codec) ? bytes : bytes.ToArray();
    }

    internal DynamoKey Key(string key) => new(NotNull.Of(key), Name) { Sort = _sort };

    internal string Subject(string key) => _sort is null ? $"the key {key}" : $"the item {Key(key)}";
}
