using System.Buffers.Binary;
using Dynamo.Client;
using Dynamo.Cluster.Tests.Worlds;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Endurance;

/// <summary>
/// Values that stay for the whole run, and are read and rewritten in turn. The checker's own values are so small that a
/// healthy node would fill its caches and its write-ahead log for hours, which looks like a leak. With the stock, both are
/// full within minutes, and the store flushes and collects its garbage several times in each quarter.
/// </summary>
internal sealed class Stock(DynamoClient client)
{
    private const string Bucket = "stock";

    // The record cache takes entries of up to 16 KiB. A node's three fifths of the stock exceed that cache's 26 MiB.
    private const int Keys = 3200, ValueBytes = 15_000;
    private const int Lanes = 4;
    private static readonly TimeSpan LanePause = TimeSpan.FromMilliseconds(200);
    private static readonly RequestSettings Strict = new(PR: 2, PW: 2);

    // The last version of each key that was acknowledged.
    private readonly int[] _acknowledged = new int[Keys];
    private int _rewrites;

    public Task LoadAsync() => client.WriteAllAsync(
        Enumerable.Range(0, Keys).Select(i => BulkWrite.Overwrite(KeyOf(i), ValueOf(i, 0), Strict)).ToAsyncEnumerable(),
        new BulkOptions { MaxInFlight = 16 });

    public Task RewriteAsync(Workload workload, Logbook logbook) =>
        Task.WhenAll(Enumerable.Range(0, Lanes).Select(async _ =>
        {
            using var rate = new PeriodicTimer(LanePause);
            while (await rate.WaitForNextTickAsync() && !workload.IsOver) await RewriteNextAsync(logbook);
        }));

    private async Task RewriteNextAsync(Logbook logbook)
    {
        var version = Interlocked.Increment(ref _rewrites);
        var number = version % Keys;
        var start = logbook.Now;
        try
        {
            var got = await client.GetAsync(KeyOf(number), Strict);
            logbook.Judge(
                Rule.StrictQuorums, got.Values.Any(value => IsCurrent(number, value.Span)),
                $"{KeyOf(number)} lacks its acknowledged version {_acknowledged[number]}");
            start = logbook.Now;
            await client.PutAsync(KeyOf(number), ValueOf(number, version), got.Context, Strict);
            _acknowledged[number] = version;
        }
        catch (DynamoException e)
        {
            logbook.Fail($"a rewrite of {KeyOf(number)}", start, e);
        }
    }

    // A later version is that of a put whose outcome is unknown.
    private bool IsCurrent(int number, ReadOnlySpan<byte> value)
    {
        var version = BinaryPrimitives.ReadInt32LittleEndian(value);
        return version >= _acknowledged[number] && value.SequenceEqual(ValueOf(number, version));
    }

    private static DynamoKey KeyOf(int number) => new($"{number}", Bucket);

    // The version, and then bytes that do not compress.
    private static byte[] ValueOf(int number, int version)
    {
        var value = new byte[ValueBytes];
        new Random(unchecked((version * Keys) + number)).NextBytes(value);
        BinaryPrimitives.WriteInt32LittleEndian(value, version);
        return value;
    }
}
