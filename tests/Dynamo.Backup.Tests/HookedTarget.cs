using Dynamo.Backup.Targets;

namespace Dynamo.Backup.Tests;

/// <summary>Runs an action before each file is written.</summary>
internal sealed class HookedTarget(IBackupTarget inner, Action onNewFile) : IBackupTarget
{
    public string NewFile()
    {
        onNewFile();
        return inner.NewFile();
    }

    public Task<IReadOnlyDictionary<string, DateTimeOffset>> ListAsync(string folder, CancellationToken cancellation) =>
        inner.ListAsync(folder, cancellation);

    public Task StoreAsync(string folder, string name, string file, CancellationToken cancellation) =>
        inner.StoreAsync(folder, name, file, cancellation);

    public Task<Stream> OpenAsync(string folder, string name, CancellationToken cancellation) =>
        inner.OpenAsync(folder, name, cancellation);

    public Task RemoveAsync(string folder, string name, CancellationToken cancellation) =>
        inner.RemoveAsync(folder, name, cancellation);

    public void Dispose() => inner.Dispose();
}
