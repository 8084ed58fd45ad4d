using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Timing;
using Dynamo.Core.Buckets;

namespace Dynamo.Cli.Bulk;

/// <summary>Makes a key hold exactly a record's values, whatever it held before.</summary>
/// <param name="settings">Quorums, and the TTL of values without an expiry.</param>
internal sealed class KeyReplacer(DynamoClient dynamo, RequestSettings settings)
{
    /// <returns>False if all values have expired; the key is then left alone.</returns>
    public async Task<bool> ReplaceAsync(KeyRecord record)
    {
        var key = record.Key;
        var values = record.Values.Where(IsLive).ToList();
        if (values.Count == 0) return false;
        var typed = values.FindAll(value => value.Data is not null);
        if (typed.Count > 1) throw new BadRecordException("the key has siblings of several data types: keep one");

        return await new Conflicts(dynamo.Clock, CancellationToken.None).RunAsync(() => ReadAndWriteAsync(key, values, typed));
    }

    /// <returns>Null: the record is more than one plain value, or has expired.</returns>
    public BulkWrite? OverwriteOf(KeyRecord record) =>
        record.Values is [{ Data: null } only] && IsLive(only)
            ? BulkWrite.Overwrite(record.Key, only.Bytes, SettingsOf(only))
            : null;

    private async Task<bool> ReadAndWriteAsync(DynamoKey key, List<RecordValue> values, List<RecordValue> typed)
    {
        var got = await dynamo.GetAsync(key, settings);
        if ((values.Count > 1 || typed.Count > 0) && dynamo.IsLinearizable(key.Bucket))
        {
            var content = typed.Count > 0 ? "a data type" : $"{values.Count} siblings";
            throw new BadRecordException($"the key has {content}, which the linearizable bucket {key.Bucket} cannot hold");
        }
        var context = got.Context;
        if (typed is [{ Data: { } data } only])
        {
            // A data type goes first, because a key with a plain value rejects updates.
            await ReplaceDataAsync(key, got, data, SettingsOf(only));
            context = DynamoContext.None;
        }
        // Puts with the same context become siblings.
        foreach (var value in values)
            if (value.Data is null) await dynamo.PutAsync(key, value.Bytes, context, SettingsOf(value));
        if (values.Count > 1) await CheckSiblingsAsync(key, values);
        return true;
    }

    private async Task ReplaceDataAsync(DynamoKey key, GetResult got, DynamoData wanted, RequestSettings write)
    {
        var current = got is { Values: [], Data: [var held] } && held.TypeName == wanted.TypeName ? held : null;
        var mustDelete = got.IsFound && current is null;
        if (mustDelete) await dynamo.DeleteAsync(key, got.Context, RequestSettings.Removing(settings, got));
        // An update that names no TTL would keep the old value's expiry.
        write = write with { Ttl = write.Ttl ?? dynamo.TtlOf(key.Bucket) };
        try
        {
            await dynamo.ApplyAsync(key, DataDiff.Between(current, wanted), write);
        }
        catch (DynamoException e) when (e.MayHaveTakenEffect && !DataDiff.IsIdempotent(wanted))
        {
            throw new BadRecordException($"a retry could count twice, so import this line again later: {e.Message}");
        }
        catch (DynamoException e) when (mustDelete && !e.IsTransient)
        {
            await RestoreAsync(key, got);
            throw;
        }
    }

    // A rejected record must not cost the key its old values. They are written without an override of their TTL.
    private Task RestoreAsync(DynamoKey key, GetResult got) => KeyRecord.Of(key, got, DateTimeOffset.UtcNow) is { } old
        ? new KeyReplacer(dynamo, settings with { Ttl = TimeSpan.Zero }).ReplaceAsync(old)
        : Task.CompletedTask;

    private async Task CheckSiblingsAsync(DynamoKey key, List<RecordValue> values)
    {
        var got = await dynamo.GetAsync(key, settings);
        var live = values.Count(IsLive);
        if (live > 1 && got.Values.Count + got.Data.Count == 1)
            throw new BadRecordException($"only one of {live} siblings was kept: is the bucket last-write-wins?");
    }

    private static bool IsLive(RecordValue value) => value.Expires is not { } end || end > DateTimeOffset.UtcNow;

    private RequestSettings SettingsOf(RecordValue value) =>
        settings with { ContentType = value.ContentType, ContentEncoding = value.ContentEncoding, Ttl = TtlOf(value) };

    private TimeSpan? TtlOf(RecordValue value)
    {
        if (value.Expires is not { } end) return settings.Ttl;
        return TimeSpan.FromMilliseconds(Math.Max((end - DateTimeOffset.UtcNow).TotalMilliseconds, BucketOptions.MinTtlMs));
    }
}
