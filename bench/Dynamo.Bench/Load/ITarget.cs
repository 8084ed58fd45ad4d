namespace Dynamo.Bench.Load;

/// <summary>A client of one of the systems. A get fails if it finds no value.</summary>
internal interface ITarget : IAsyncDisposable
{
    Task PutAsync(int key, byte[] value);

    Task GetAsync(int key);

    /// <returns>Why the request failed; null: it was answered. Nothing is thrown: of many failures the exceptions would be most of the client's work.</returns>
    async Task<string?> TryAsync(Operation operation, int key, byte[] value)
    {
        try
        {
            await (operation == Operation.Put ? PutAsync(key, value) : GetAsync(key));
            return null;
        }
        catch (Exception e)
        {
            return e.Message;
        }
    }
}

internal static class Keys
{
    public const int Count = 10_000;

    /// <summary>Those that only puts at a rate use, whose users are more.</summary>
    public const int Spare = 90_000;

    /// <summary>The keys of a load at a rate: only those that were put before can be read.</summary>
    public static int CountAtRate(Operation operation) => operation == Operation.Put ? Count + Spare : Count;

    /// <summary>A key of the same form and length as those of the product's own bench.</summary>
    public static string NameOf(int key) => $"bench-0a1b2c3d:{key}";
}
