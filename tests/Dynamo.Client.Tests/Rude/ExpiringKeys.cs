using Dynamo.Client.DataTypes;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests.Rude;

/// <summary>Overlapping updates that name no TTL, of values with each kind of expiry, in each kind of bucket.</summary>
internal sealed class ExpiringKeys(IDynamoClient client, Random random, string run)
{
    public static readonly TimeSpan BucketTtl = TimeSpan.FromHours(2);
    private const int UpdatesPerKey = 3;
    private static readonly TimeSpan MaxRunTime = TimeSpan.FromMinutes(10);

    // A TTL starts at the latest estimate of the cluster's time, and a get counts what is left from the earliest.
    private static readonly TimeSpan ClockUncertainty = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan?[] Ttls = [BucketTtl / 2, BucketTtl * 2, null];

    private enum Update
    {
        Plain,
        Conditional,
        Item,
        KeepingTtl,
        Counter,
    }

    public async Task<List<Finding>> RunAsync(IDynamoClient reader)
    {
        List<Finding> findings = [];
        foreach (var bucket in new[] { RudeCaller.Bucket, RudeCaller.ExpiringBucket, RudeCaller.LinearizableBucket })
        {
            var updates = Enum.GetValues<Update>().Where(u => u != Update.Counter || bucket != RudeCaller.LinearizableBucket);
            foreach (var update in updates)
            {
                var ttl = Ttls[random.Next(Ttls.Length)];
                var key = new DynamoKey($"{run}-{update}", bucket) { Sort = update == Update.Item ? "a" : default(DynamoSortKey?) };
                await CreateAsync(key, update, ttl);
                await Task.WhenAll(Enumerable.Range(0, UpdatesPerKey).Select(_ => UpdateAsync(key, update)));
                var got = await reader.GetAsync(key);
                var left = update == Update.Counter ? got.DataTtl : got.Metadata[0].Ttl;
                var isRenewed = bucket != RudeCaller.Bucket && update != Update.KeepingTtl && ttl < BucketTtl;
                var due = isRenewed ? BucketTtl : ttl;
                if (left is null ? due is not null : !(left > due - MaxRunTime && left <= due + ClockUncertainty))
                    findings.Add(new(Rule.KeptExpiry, $"{key} had the TTL '{ttl}', and now has '{left}' and not '{due}'"));
            }
        }
        return findings;
    }

    private Task<PutResult> CreateAsync(DynamoKey key, Update update, TimeSpan? ttl)
    {
        var settings = new RequestSettings(Ttl: ttl ?? TimeSpan.Zero);
        return update == Update.Counter
            ? client.ApplyAsync(key, DynamoUpdate.Increment(), settings)
            : client.PutIfAbsentAsync(key, "new"u8.ToArray(), settings);
    }

    private Task UpdateAsync(DynamoKey key, Update update)
    {
        var texts = client.Bucket(key.Bucket, DynamoCodec.Text, ConflictResolver.Of<string>(siblings => siblings[0]));
        var name = System.Text.Encoding.UTF8.GetString(key.Bytes.Span);
        return update switch
        {
            Update.Plain => texts.UpdateAsync(name, text => text + "!"),
            Update.Conditional => texts.UpdateIfAsync(name, text => text is not null, text => text + "!"),
            Update.Item => texts.Collection(name).UpdateAsync(key.Sort!.Value, text => text + "!"),
            Update.KeepingTtl => texts.UpdateKeepingTtlAsync(name, text => text + "!"),
            _ => client.ApplyAsync(key, DynamoUpdate.Increment()),
        };
    }
}
