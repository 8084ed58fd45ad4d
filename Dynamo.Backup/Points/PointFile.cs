using System.IO.Compression;
using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;
using Dynamo.Core.Wire;

namespace Dynamo.Backup.Points;

/// <summary>The two deltas of a point, in the order of its manifest's parts.</summary>
internal enum PointDelta
{
    Records,
    Hints,
}

/// <summary>A point in the target: a ZIP file with a manifest and two deltas (docs/internals/formats.md#points).</summary>
internal sealed class PointFile(ZipArchive zip, string manifestName, Manifest manifest) : IDisposable
{
    private const string Ending = ".json";
    private const int MaxManifestBytes = 64 << 20;

    /// <summary>It ends with the manifest's hash, which covers the deltas and all earlier points.</summary>
    public string ManifestName => manifestName;

    public Manifest Manifest => manifest;

    public static MalformedBytesException Damage(long number, string reason) => new($"point {number} of its run: {reason}");

    /// <param name="settings">With the run and the point.</param>
    /// <returns>The <see cref="ManifestName"/>.</returns>
    public static Task<string> WriteAsync(
        IBackupTarget target, Manifest settings, TempPart records, TempPart hints, CancellationToken cancellation) =>
        target.WithNewFileAsync("a point", async file =>
        {
            var (name, content) = (settings with { Parts = [PartOf(records), PartOf(hints)] }).Write();
            using (var written = new ZipArchive(PrivateFile.Create(file), ZipArchiveMode.Create))
            {
                Add(written, name + Ending, new MemoryStream(content), CompressionLevel.Fastest);
                Add(written, $"{PointDelta.Records}", records.Open(), CompressionLevel.NoCompression);
                Add(written, $"{PointDelta.Hints}", hints.Open(), CompressionLevel.NoCompression);
            }
            await target.StoreAsync(
                TargetLayout.Points, TargetLayout.PointFileOf(settings.Run!, settings.Point!.Number), file, cancellation);
            return name;
        });

    /// <exception cref="MalformedBytesException">The point is missing or damaged.</exception>
    public static async Task<PointFile> OpenAsync(IBackupTarget target, SavedRun run, long number, CancellationToken cancellation)
    {
        Stream? file = null;
        try
        {
            file = await target.OpenStoredAsync(TargetLayout.Points, TargetLayout.PointFileOf(run, number), cancellation);
            var opened = new ZipArchive(file);
            var (name, read) = ManifestIn(opened);
            if (read is not { Span: not null, Parts.Count: 2 } || read.Run != run || read.Point?.Number != number)
                throw new MalformedBytesException("it is another point");
            return new(opened, name, read);
        }
        catch (Exception e) when (e is InvalidDataException or MalformedBytesException or NotSupportedException)
        {
            file?.Dispose();
            throw Damage(number, e.Message);
        }
    }

    /// <exception cref="MalformedBytesException">The delta is damaged. That may show only at its end.</exception>
    public async IAsyncEnumerable<PartRecord> RecordsAsync(PointDelta delta)
    {
        await using var records = ReadAsync(delta).GetAsyncEnumerator();
        while (true)
        {
            try
            {
                if (!await records.MoveNextAsync()) yield break;
            }
            catch (Exception e) when (e is InvalidDataException or MalformedBytesException)
            {
                throw Damage(manifest.Point!.Number, e.Message);
            }
            yield return records.Current;
        }
    }

    public void Dispose() => zip.Dispose();

    private static ManifestPart PartOf(TempPart part) => new(0, part.Content.Hash, part.Content.Records, part.Content.Bytes, []);

    private static void Add(ZipArchive to, string name, Stream content, CompressionLevel level)
    {
        using (content)
        using (var entry = to.CreateEntry(name, level).Open()) content.CopyTo(entry);
    }

    private static (string Name, Manifest Manifest) ManifestIn(ZipArchive opened)
    {
        if (opened.Entries is not [{ Length: <= MaxManifestBytes and >= 0 } entry, _, _]
            || !entry.Name.EndsWith(Ending, StringComparison.Ordinal))
            throw new MalformedBytesException("it has no manifest");
        using var stored = entry.Open();
        var (name, content) = (entry.Name[..^Ending.Length], new byte[entry.Length]);
        try
        {
            stored.ReadExactly(content);
            return (name, Manifest.Read(name, content));
        }
        catch (Exception e) when (e is BackupException or EndOfStreamException)
        {
            throw new MalformedBytesException(e.Message);
        }
    }

    private async IAsyncEnumerable<PartRecord> ReadAsync(PointDelta delta)
    {
        await using var part = (zip.GetEntry($"{delta}") ?? throw new MalformedBytesException("it lacks a delta")).Open();
        await foreach (var record in PartReader.RecordsAsync(part, manifest.Parts[(int)delta].Hash)) yield return record;
    }
}
