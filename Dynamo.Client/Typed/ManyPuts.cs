using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace Dynamo.Client.Typed;

/// <summary>The call that puts many values of a typed bucket or a collection.</summary>
internal static class ManyPuts
{
    /// <summary>
    /// A failure to encode an entry is that entry's error. The first such exception is rethrown after the last result.
    /// </summary>
    /// <param name="client">The client.</param>
    /// <param name="values">The keys and values.</param>
    /// <param name="encode">Gives the key, the bytes and the settings of an entry's put.</param>
    /// <param name="resultOf">Makes the result of a key.</param>
    /// <param name="cancellation">Ends the writing.</param>
    public static async IAsyncEnumerable<TResult> RunAsync<TKey, T, TResult>(
        IDynamoClient client,
        IEnumerable<KeyValuePair<TKey, T>> values,
        Func<TKey, T, BulkWrite> encode,
        Func<TKey, DynamoResult<PutResult>, TResult> resultOf,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        ExceptionDispatchInfo? firstFailure = null;
        var results = DynamoBucket<T>.ManyAsync(
            values, PutAsync, (entry, result) => resultOf(entry.Key, result), cancellation);
        await foreach (var result in results.ConfigureAwait(false)) yield return result;
        firstFailure?.Throw();

        Task<PutResult> PutAsync(KeyValuePair<TKey, T> entry, CancellationToken token)
        {
            BulkWrite write;
            try
            {
                write = encode(entry.Key, entry.Value);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                firstFailure ??= ExceptionDispatchInfo.Capture(e);
                var field = entry.Key is null ? "key" : "value";
                var error = e as DynamoException ?? DynamoBadRequestException.Of(new(e.Message, field));
                return Task.FromException<PutResult>(error);
            }
            return client.PutAsync(write.Key, write.Value, DynamoContext.None, write.Settings, token);
        }
    }
}
