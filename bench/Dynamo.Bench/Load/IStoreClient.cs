using Microsoft.Extensions.DependencyInjection;

namespace Dynamo.Bench.Load;

/// <summary>Replaces the version that a get has read.</summary>
internal delegate Task Replace(byte[] value);

/// <summary>A client of a store whose writes name the version that they replace.</summary>
internal interface IStoreClient : IAsyncDisposable
{
    /// <summary>A retry may find its own first attempt, so a key that exists is no error.</summary>
    Task InsertAsync(string key, byte[] value);

    /// <summary>Reads a key's value and version.</summary>
    /// <exception cref="BenchException">The key has no value.</exception>
    Task<Replace> GetAsync(string key);

    /// <summary>Registers the store's IDistributedCache, if it has one.</summary>
    void AddCache(IServiceCollection services)
    {
    }
}

/// <summary>A store has lost a key that the benchmark put.</summary>
internal sealed class MissingKeyException(string store, string key)
    : BenchException($"{store}: {key} was put, and is not found");

/// <summary>A compare-and-set failed, although no other request wrote its key.</summary>
internal sealed class ChangedKeyException(string store, string key)
    : BenchException($"{store}: {key} changed between its get and its put");
