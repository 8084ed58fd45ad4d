namespace Dynamo.Cli.Bench;

/// <summary>Benchmark values. All differ and compress to half: equal values would flatter a compressing store.</summary>
internal static class BenchValue
{
    public static byte[] Next(int bytes)
    {
        var value = new byte[bytes];
        value.AsSpan(0, bytes / 2).Fill((byte)'x');
        Random.Shared.NextBytes(value.AsSpan(bytes / 2));
        return value;
    }
}
