using Dynamo.Client;
using Dynamo.Cluster.Tests.Worlds;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Endurance;

/// <summary>Deletes a minute's keys once they are judged. A key of an earlier minute must never be listed again.</summary>
internal static class Cleaner
{
    private const string Stem = "minute";
    private const int InFlight = 8;
    private static readonly RequestSettings Patient = new(PR: 2, PW: 2, Timeout: TimeSpan.FromSeconds(30));

    public static string PrefixOf(int minute) => $"{Stem}{minute}-";

    public static async Task DeleteAllAsync(DynamoClient client, IEnumerable<string> buckets, int minute, Logbook logbook)
    {
        foreach (var bucket in buckets)
        {
            var keys = await client.ListAsync(bucket, default, Patient).ToListAsync();
            string[] revived = [.. keys.Select(Key.NameOf).Where(name => IsOfOtherMinute(name, minute))];
            logbook.Judge(
                Rule.DeletedStaysDeleted, revived.Length == 0,
                $"{bucket} lists {revived.Length} keys that were deleted: {string.Join(' ', revived.Take(5))}");
            await client.WriteAllAsync(
                keys.Select(key => BulkWrite.Remove(key, Patient)).ToAsyncEnumerable(),
                new BulkOptions { MaxInFlight = InFlight });
        }
    }

    // The index's user and the tenant also have a few keys without a prefix.
    private static bool IsOfOtherMinute(string name, int minute) =>
        name.StartsWith(Stem, StringComparison.Ordinal) && !name.StartsWith(PrefixOf(minute), StringComparison.Ordinal);
}
