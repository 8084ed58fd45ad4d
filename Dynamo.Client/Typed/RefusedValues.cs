using System.Runtime.CompilerServices;

namespace Dynamo.Client.Typed;

/// <summary>The keys of one call that puts many values, whose values the codec has refused. Not thread-safe.</summary>
internal sealed class RefusedValues
{
    private const int MaxNamed = 20;

    private readonly List<string> _named = [];
    private long _count;
    private NotSupportedException? _first;

    /// <summary>Puts the values. A refusal is the error of its key, and is thrown after the last result.</summary>
    /// <param name="values">The keys and values.</param>
    /// <param name="put">Encodes a value, which may throw, and then starts its put.</param>
    /// <param name="resultOf">Makes the result of a key.</param>
    /// <param name="cancellation">Ends the writing.</param>
    public static async IAsyncEnumerable<TResult> PutManyAsync<TKey, T, TResult>(
        IEnumerable<KeyValuePair<TKey, T>> values,
        Func<TKey, T, CancellationToken, Task<PutResult>> put,
        Func<TKey, DynamoResult<PutResult>, TResult> resultOf,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var refused = new RefusedValues();
        var results = DynamoBucket<T>.ManyAsync(
            values, Start, (entry, result) => resultOf(entry.Key, result), cancellation);
        await foreach (var result in results.ConfigureAwait(false)) yield return result;
        refused.ThrowIfAny();

        Task<PutResult> Start(KeyValuePair<TKey, T> entry, CancellationToken token)
        {
            try
            {
                return put(entry.Key, entry.Value, token);
            }
            catch (NotSupportedException e)
            {
                refused.Add($"{entry.Key}", e);
                return Task.FromException<PutResult>(DynamoBadRequestException.Of(new(e.Message, "value")));
            }
        }
    }

    private void Add(string key, NotSupportedException refusal)
    {
        _first ??= refusal;
        _count++;
        if (_named.Count < MaxNamed) _named.Add(key);
    }

    private void ThrowIfAny()
    {
        if (_first is null) return;
        var more = _count > MaxNamed ? $" and {_count - MaxNamed} more" : "";
        var keys = string.Join(", ", _named) + more;
        var message = $"the codec refused the values of {keys}. The other keys have their own results.";
        throw new NotSupportedException($"{message} {_named[0]}: {_first.Message}", _first);
    }
}
