using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Dynamo.Client.Typed;

/// <summary>The current state of a key or item of a typed bucket that has changed.</summary>
/// <remarks>
/// The value is decoded when it is first needed. One that cannot be read fails only its own change: otherwise every
/// resume would stop at the same page. Check <see cref="Error"/> to skip or repair it.
/// </remarks>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed class VersionedChange<T>
{
    private readonly GetResult _stored;
    private readonly Lazy<(T? Value, DynamoException? Error)> _resolved;

    internal VersionedChange(DynamoBucket<T> bucket, DynamoChange change)
    {
        (Key, Sort, _stored) = (Encoding.UTF8.GetString(change.Key.Bytes.Span), change.Key.Sort, change.Result);
        _resolved = new(() => Resolve(Sort is { } sort ? bucket.At(sort) : bucket));
    }

    /// <summary>The key, or the key of the item's collection.</summary>
    public string Key { get; }

    /// <summary>The item's sort key; null: the key is plain.</summary>
    public DynamoSortKey? Sort { get; }

    /// <inheritdoc cref="DynamoChange.IsGone"/>
    [MemberNotNullWhen(false, nameof(Value))]
    public bool IsGone => !_stored.IsFound;

    /// <summary>The value, or what the resolver made of the siblings; the default if the key is gone.</summary>
    /// <exception cref="DynamoException">The <see cref="Error"/>, if there is one.</exception>
    public T? Value => Error is { } error ? throw error : _resolved.Value.Value;

    /// <summary>
    /// Why the value cannot be read; null: it can. A <see cref="DynamoConflictException"/> for unresolved siblings, or a
    /// <see cref="DynamoFormatException"/>, which wraps anything else that the codec or resolver has thrown.
    /// </summary>
    public DynamoException? Error => _resolved.Value.Error;

    /// <summary>Has seen all siblings, so that a put or delete with it replaces them, also after an error.</summary>
    public DynamoContext Context => _stored.Context;

    /// <summary>The number of siblings.</summary>
    public int Siblings => _stored.Values.Count + _stored.Data.Count;

    private (T?, DynamoException?) Resolve(DynamoBucket<T> bucket)
    {
        try
        {
            return (bucket.Resolved(Key, _stored).Value, null);
        }
        catch (DynamoException e) when (e is DynamoFormatException or DynamoConflictException)
        {
            return (default, e);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return (default, new DynamoFormatException($"{bucket.Subject(Key)}: {e.Message}", Context, e));
        }
    }
}

/// <inheritdoc cref="FeedPage"/>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed record VersionedFeedPage<T>(IReadOnlyList<VersionedChange<T>> Changes, string Cursor, bool IsCaughtUp);
