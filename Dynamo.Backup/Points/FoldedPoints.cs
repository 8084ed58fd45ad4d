using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;
using Dynamo.Core.Wire;

namespace Dynamo.Backup.Points;

/// <summary>The deltas of a run's points up to one, as one delta of the records and one of the hints.</summary>
internal sealed class FoldedPoints(TempPart records, TempPart hints) : IDisposable
{
    private const int FilesAtOnce = 16;

    public TempPart this[PointDelta delta] => delta == PointDelta.Records ? records : hints;

    /// <param name="last">The manifest of the last point.</param>
    /// <exception cref="MalformedBytesException">A point is missing, damaged, or not the successor of the one before.</exception>
    public static async Task<FoldedPoints> ReadAsync(IBackupTarget target, Manifest last, CancellationToken cancellation)
    {
        var previous = last.Run!.Id;
        return await FoldAsync(first: 1, last.Point!.Number);

        // Folds are made in the order of the points, so that each point is compared with its predecessor.
        async Task<FoldedPoints> FoldAsync(long first, long count)
        {
            if (count <= FilesAtOnce) return await FoldFilesAsync(first, count);
            var (folds, size) = (new List<FoldedPoints>(), (long)FilesAtOnce);
            while (size * FilesAtOnce < count) size *= FilesAtOnce;
            try
            {
                for (var done = 0L; done < count; done += size) folds.Add(await FoldAsync(first + done, Math.Min(size, count - done)));
                return await OfAsync(delta => folds.ConvertAll(fold => fold[delta].RecordsAsync()));
            }
            finally
            {
                folds.ForEach(fold => fold.Dispose());
            }
        }

        async Task<FoldedPoints> FoldFilesAsync(long first, long count)
        {
            var opening = Enumerable.Range(0, (int)count)
                .Select(i => PointFile.OpenAsync(target, last.Run, first + i, cancellation)).ToArray();
            try
            {
                var points = await Task.WhenAll(opening);
                foreach (var point in points)
                {
                    var (number, named, _) = point.Manifest.Point!;
                    if (named != previous || (number == last.Point.Number && point.Manifest.Span != last.Span))
                        throw PointFile.Damage(number, "it does not follow the point before it, or was replaced");
                    previous = point.ManifestName;
                }
                return await OfAsync(delta => [.. points.Select(point => point.RecordsAsync(delta))]);
            }
            finally
            {
                foreach (var opened in opening.Where(open => open.IsCompletedSuccessfully)) (await opened).Dispose();
            }
        }
    }

    public void Dispose()
    {
        records.Dispose();
        hints.Dispose();
    }

    private static async Task<FoldedPoints> OfAsync(Func<PointDelta, List<IAsyncEnumerable<PartRecord>>> layersOf)
    {
        var folded = await TempPart.WriteAsync(Deltas.Fold(layersOf(PointDelta.Records)));
        try
        {
            return new(folded, await TempPart.WriteAsync(Deltas.Fold(layersOf(PointDelta.Hints))));
        }
        catch
        {
            folded.Dispose();
            throw;
        }
    }
}
