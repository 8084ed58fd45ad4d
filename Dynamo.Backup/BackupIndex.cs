using System.Text;
using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;

namespace Dynamo.Backup;

/// <summary>
/// The file names of the manifests, one per line and oldest first. The index is read by name, so it reveals a backup
/// that a listing omits. It may name removed backups, and lack those of older releases or of a concurrent run.
/// </summary>
internal static class BackupIndex
{
    private const string Folder = "index";
    private const string Name = "backups.txt";

    /// <returns>Empty if there is no readable index. Damaged lines are skipped.</returns>
    public static async Task<List<string>> ReadAsync(IBackupTarget target, CancellationToken cancellation)
    {
        if (await target.InspectAsync(Folder, Name, cancellation) is not { IsArchived: false }) return [];
        using var reader = new StreamReader(await target.OpenAsync(Folder, Name, cancellation));
        var lines = (await reader.ReadToEndAsync(cancellation)).Split('\n', StringSplitOptions.TrimEntries);
        return [.. lines.Where(line => TargetLayout.ManifestFile.IsMatch(line) && !line.Any(char.IsControl))];
    }

    public static Task WriteAsync(IBackupTarget target, IEnumerable<string> manifests, CancellationToken cancellation) =>
        target.WriteAsync(Folder, Name, Encoding.UTF8.GetBytes(string.Concat(manifests.Select(m => m + '\n'))), cancellation);
}
