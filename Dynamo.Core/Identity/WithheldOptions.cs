using System.Text;
using Dynamo.Core.Access;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;

namespace Dynamo.Core.Identity;

/// <summary>The options that a <see cref="ForeignDisk"/> had for a bucket whose options no operator has set. One decides on them.</summary>
internal static class WithheldOptions
{
    private const int MaxWarnings = 10;

    /// <summary>Records the flags of the command that leads from the taken options to the wanted ones, if they differ.</summary>
    public static ClusterState Record(ClusterState state, string bucket, BucketOptions wanted, BucketOptions taken)
    {
        if (wanted == taken) return state;
        var flags = BucketOption.Fields.Where(option => option.Get(wanted) != option.Get(taken))
            .Select(option => FlagOf(option, option.Get(wanted)));
        var entry = new TaggedEntry(VersionOf(state, bucket) + 1, Encoding.UTF8.GetBytes(string.Join(' ', flags)));
        return state.With(TaggedEntries.Empty.With(EntryTag.WithheldOptions, bucket, entry));
    }

    /// <summary>A warning for each of the first such buckets whose options no operator has set since.</summary>
    public static IEnumerable<string> Warnings(ClusterState state) => state.Entries.All(EntryTag.WithheldOptions)
        .Where(bucket => VersionOf(state, bucket.Name) < bucket.Entry.Version)
        .Take(MaxWarnings)
        .Select(bucket => WarningOf(state, bucket.Name, Encoding.UTF8.GetString(bucket.Entry.Value.Span)));

    private static long VersionOf(ClusterState state, string bucket) => state.BucketTable[bucket].Entry?.Version ?? 0;

    private static string FlagOf(FieldOption option, long value) =>
        option.Type == OptionType.Ttl && value == 0 ? $"--{option.Name} never" : $"--{option.Name} {option.Format(value)}";

    private static string WarningOf(ClusterState state, string bucket, string flags)
    {
        // A protected bucket refuses a shorter TTL.
        var isProtected = BucketOption.Protected.Get(state, bucket) is not (null or 0);
        var command = $"dynamo admin bucket {ShellQuoting.Quote(bucket)} {(isProtected ? "--protected off " : "")}{flags}";
        return $"bucket {bucket} had other options on a marked disk that has joined. To apply them, run '{command}'"
            + $"{(isProtected ? ", and protect it again" : "")}. Otherwise set the bucket's --ttl, which ends this warning";
    }
}
