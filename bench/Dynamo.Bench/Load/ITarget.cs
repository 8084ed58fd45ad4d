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

    /// <summary>Further keys, which only `tail` uses.</summary>
    public const int Spare = 90_000;

    /// <summary>A key of the same form and length as those of the product's own bench.</summary>
    public static string NameOf(int key) => $"bench-0a1b2c3d:{key}";
}
