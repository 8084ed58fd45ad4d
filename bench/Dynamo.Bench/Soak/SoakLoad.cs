using Dynamo.Bench.Large;
using Dynamo.Client;

namespace Dynamo.Bench.Soak;

/// <summary>Each second: 300 inserts that expire, and 100 read-modify-writes and 300 gets of keys that stay.</summary>
internal sealed class SoakLoad(LoadedSystem system, CancellationToken cancellation)
{
    public const string Bucket = "sessions";
    public static readonly DataSet Data = new(Keys: 100_000, ValueBytes: 1000);
    private const int Inserts = 60, Updates = 20, Gets = 60;
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(200);
    private static readonly RequestSettings Expiring = new(Ttl: TimeSpan.FromMinutes(1));
    private int _inserted;
    private long _failures;

    public long Operations { get; private set; }

    public long Failures => Interlocked.Read(ref _failures);

    /// <exception cref="BenchException">A key that stays was not found.</exception>
    public async Task RunAsync(TimeSpan time)
    {
        using var timer = new PeriodicTimer(Tick);
        for (var end = Task.Delay(time, cancellation); !end.IsCompleted; await timer.WaitForNextTickAsync(cancellation))
        {
            await Task.WhenAll(
                SendAsync(Inserts, InsertAsync), SendAsync(Updates, () => system.UpdateAsync(AnyKey())),
                SendAsync(Gets, () => system.GetAsync(AnyKey())));
            Operations += Inserts + Updates + Gets;
        }
    }

    private static string AnyKey() => DataSet.KeyOf(Random.Shared.Next(Data.Keys));

    private Task InsertAsync() => system.Dynamo.PutAsync(
        new DynamoKey(DataSet.KeyOf(_inserted++), Bucket), Data.NextValue(), DynamoContext.None, Expiring);

    private Task SendAsync(int count, Func<Task> operation) => Task.WhenAll(Enumerable.Range(0, count).Select(async _ =>
    {
        try
        {
            await operation();
        }
        catch (DynamoException)
        {
            Interlocked.Increment(ref _failures);
        }
    }));
}
