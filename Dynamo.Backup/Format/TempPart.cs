using Dynamo.Core.Wire;

namespace Dynamo.Backup.Format;

/// <summary>A part in the temporary directory, which is deleted with this object.</summary>
internal sealed class TempPart : IDisposable
{
    private readonly string _file = Path.Combine(Path.GetTempPath(), TargetLayout.NewTempFile());

    private TempPart()
    {
    }

    public PartContent Content { get; private set; } = null!;

    /// <exception cref="BackupException">The temporary directory cannot be written.</exception>
    public static async Task<TempPart> WriteAsync(Func<PartWriter, Task> fill)
    {
        var part = new TempPart();
        try
        {
            using var writer = new PartWriter(part._file);
            await fill(writer);
            part.Content = new(writer.Complete(), writer.Records, writer.Bytes);
            return part;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new BackupException($"the temporary directory cannot be written: {e.Message}", e);
        }
        finally
        {
            if (part.Content is null) part.Dispose();
        }
    }

    /// <inheritdoc cref="WriteAsync(Func{PartWriter, Task})"/>
    public static Task<TempPart> WriteAsync(IAsyncEnumerable<PartRecord> records) => WriteAsync(async writer =>
    {
        await foreach (var record in records) writer.Add(record);
    });

    public Stream Open() => PrivateFile.OpenRead(_file);

    /// <exception cref="MalformedBytesException">The file was changed.</exception>
    public async IAsyncEnumerable<PartRecord> RecordsAsync()
    {
        await using var file = Open();
        await foreach (var record in PartReader.RecordsAsync(file, Content.Hash)) yield return record;
    }

    public void Dispose() => File.Delete(_file);
}
