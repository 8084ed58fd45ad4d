using System.Text.RegularExpressions;

namespace Dynamo.Backup.Format;

/// <summary>The names that backups use in a target. A file with any other name is never deleted.</summary>
internal static partial class TargetLayout
{
    public const string Parts = "parts";
    public const string Manifests = "backups";
    public const string Points = "points";

    [GeneratedRegex(@"^[0-9a-f]{64}\z", RegexOptions.None, 1000)]
    public static partial Regex PartFile { get; }

    /// <summary>Also matches a manifest that a user renamed: it restores as long as it ends with its hash.</summary>
    [GeneratedRegex(@"^[^/]*[0-9a-f]{16}\.json\z", RegexOptions.None, 1000)]
    public static partial Regex ManifestFile { get; }

    [GeneratedRegex(@"^[0-9]{8}-[0-9]{6}-[0-9a-f]{16}\z", RegexOptions.None, 1000)]
    public static partial Regex BackupName { get; }

    [GeneratedRegex(@"^(?<run>[0-9a-f]{32})-(?<number>[0-9]{9})\z", RegexOptions.None, 1000)]
    public static partial Regex PointFile { get; }

    [GeneratedRegex(@"^dynamo-[0-9a-f]{32}\.tmp\z", RegexOptions.None, 1000)]
    public static partial Regex TempFile { get; }

    [GeneratedRegex(@"^~[0-9a-f]{32}\.probe\z", RegexOptions.None, 1000)]
    public static partial Regex ProbeFile { get; }

    [GeneratedRegex("[0-9]{8}-[0-9]{6}", RegexOptions.RightToLeft, 1000)]
    private static partial Regex Time { get; }

    /// <summary>The time in a backup's name; empty if a user renamed it without.</summary>
    public static string TimeOf(string backup) => Time.Match(backup[..^Manifest.HashDigits]).Value;

    /// <summary>The tilde sorts after every letter and digit, so a listing that is cut short lacks the probe.</summary>
    public static string NewProbeFile() => $"~{Guid.NewGuid():n}.probe";

    public static string PointFileOf(SavedRun run, long number) => FormattableString.Invariant($"{run.Id}-{number:d9}");

    public static string NewTempFile() => $"dynamo-{Guid.NewGuid():n}.tmp";
}
