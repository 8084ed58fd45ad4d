using Dynamo.Client.Proxy;

namespace Dynamo.Client;

/// <summary>Calls the client from synchronous code.</summary>
public static class BlockingCalls
{
    /// <summary>
    /// Runs asynchronous code that uses the client, and waits for it. The code continues on this thread after each request, so
    /// it needs no free pool thread, unlike <c>GetAwaiter().GetResult()</c>. The code itself must not block.
    /// </summary>
    /// <remarks>
    /// Feeds, pauses and timeouts do need the pool. If a capped pool has no thread left for them, the wait ends with a
    /// <see cref="DynamoUnavailableException"/> once the timeouts of its requests have passed.
    /// </remarks>
    /// <example><code>var cart = BlockingCalls.Run(() => dynamo.GetAsync("cart:1"));</code></example>
    public static T Run<T>(Func<Task<T>> calls) => BlockedCaller.Complete(calls).GetAwaiter().GetResult();

    /// <inheritdoc cref="Run{T}"/>
    public static void Run(Func<Task> calls) => BlockedCaller.Complete(calls).GetAwaiter().GetResult();
}
