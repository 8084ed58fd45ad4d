using System.Text.Json;
using Dynamo.Core.Backup;
using Dynamo.Core.Indexes;

namespace Dynamo.Backup.Undo;

/// <summary>
/// Recognises the buckets whose keys depend on each other, by their permanent layouts (docs/internals/formats.md). An undo
/// decides key by key, and would break them.
/// </summary>
internal static class DependentKeys
{
    /// <param name="record">Of that bucket, or of a linearizable one.</param>
    /// <returns>What the record shows the bucket to hold. Null: nothing of that kind.</returns>
    public static string? KindOf(string bucket, BackupItem record, bool isLinearizable)
    {
        var (key, isOwn) = (record.Key, record.Key.Bucket == bucket);
        if (isOwn && key.SortKey.SequenceEqual("head"u8) && key.Key.StartsWith("events 0 "u8)) return "the journal of persistent actors";
        if (!isLinearizable) return null;
        if (isOwn && key.SortKey.SequenceEqual("fence"u8) && record.Set.Siblings.Any(fence => long.TryParse(fence.Value.Span, out _)))
            return "leases";
        foreach (var sibling in record.Set.Siblings.Where(sibling => sibling.Value.Span.IndexOf("\"pending\""u8) >= 0))
        {
            foreach (var ledger in JsonFields.Read(sibling.Value, 0, static (root, _) => LedgersIn(root).ToArray(), _ => []))
            {
                if (isOwn) return "the documents of ledgers";
                if (ledger.StartsWith($"{bucket}/", StringComparison.Ordinal)) return $"the lines of the ledger of {key}";
            }
        }
        return null;
    }

    private static IEnumerable<string> LedgersIn(JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Object) return [];
        return json.TryGetProperty("ledger", out var name) && name.ValueKind == JsonValueKind.String
            && json.TryGetProperty("pending", out _) && json.TryGetProperty("count", out _)
            ? [name.GetString()!]
            : json.EnumerateObject().SelectMany(member => LedgersIn(member.Value));
    }
}
