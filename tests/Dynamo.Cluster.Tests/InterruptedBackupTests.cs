using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Cluster.Tests;

/// <summary>One node, and a target that fails when the test wants it to.</summary>
[Collection(Crowd.Clusters)]
public sealed class InterruptedBackupTests : IDisposable
{
    private const int Keys = 200;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly HostProcess _host = new();
    private readonly DynamoAdmin _admin = DynamoAdmin.Open();

    private NodeAddress Node => NodeAddress.Parse(_host.Address);

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task What_was_interrupted_goes_on_and_a_node_without_room_can_be_backed_up()
    {
        await _host.StartAsync();
        using var files = BackupTargets.Open(_host.At("backups"));
        await using (var dynamo = await _host.ConnectAsync())
        {
            for (var i = 0; i < Keys; i++) await dynamo.PutAsync($"key-{i}", new byte[2000], DynamoContext.None);
            if (OperatingSystem.IsLinux())
            {
                _host.LimitFiles(100_000);
                using var other = BackupTargets.Open(_host.At("other"));
                Assert.Equal(Keys, (await BackUpAsync(other)).Backup.Records);
                _host.LimitFiles(null);
                // The node could not save the time of that backup, and reopens its store.
                await Waiting.UntilAsync(async () => (await dynamo.TryOverwriteAsync("key-0", new byte[2000])).IsDone, Timeout);
            }
        }

        using var failing = new FailingTarget(files) { Stores = 50 };
        await Assert.ThrowsAsync<BackupException>(() => BackUpAsync(failing));
        Assert.Empty(await new BackupCatalog(files).NamesAsync(default));
        var report = await BackUpAsync(files);
        Assert.Equal((Keys, report.Backup.Parts.Count - 50), (report.Backup.Records, report.NewParts));

        // Into a new store; each part is opened once to check it, and once to restore it.
        _host.Kill();
        Directory.Delete(_host.DataDir, recursive: true);
        await _host.StartAsync();
        failing.Opens = report.Backup.Parts.Count + 50;
        await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(failing, report.Name, merges: false));
        Assert.Equal(Keys, (await RestoreAsync(files, report.Name, merges: true)).Records);
        Assert.Equal(Keys, (await _admin.StatusAsync(Node, Timeout)).Keys);

        var part = _host.At(Path.Combine("backups", "parts", report.Backup.Parts[7].Hash));
        // The last byte of a compressed file may say nothing but that it ends.
        await File.WriteAllBytesAsync(part, (await File.ReadAllBytesAsync(part))[..^20]);
        var damaged = await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(files, report.Name, merges: true));
        Assert.Contains($"nothing was restored: the part {report.Backup.Parts[7].Hash}", damaged.Message);
    }

    private Task<BackupReport> BackUpAsync(IBackupTarget target) => new ClusterBackup(_admin, Node, target, Timeout, isPartial: false, null, default).RunAsync();

    private Task<RestoreReport> RestoreAsync(IBackupTarget target, string name, bool merges) =>
        new ClusterRestore(_admin, Node, target, Timeout, merges, null, default).RunAsync(name);

    /// <summary>Fails after a number of files.</summary>
    private sealed class FailingTarget(IBackupTarget files) : IBackupTarget
    {
        private int _stored;
        private int _opened;

        public int Stores { get; init; }

        public int Opens { get; set; } = int.MaxValue;

        public Task<IReadOnlyDictionary<string, DateTimeOffset>> ListAsync(string folder, CancellationToken cancellation) => files.ListAsync(folder, cancellation);

        public string NewFile() => files.NewFile();

        public Task StoreAsync(string folder, string name, string file, CancellationToken cancellation) =>
            folder == "parts" && Interlocked.Increment(ref _stored) > Stores ? throw new BackupException("the disk is gone") : files.StoreAsync(folder, name, file, cancellation);

        public Task<Stream> OpenAsync(string folder, string name, CancellationToken cancellation) =>
            Interlocked.Increment(ref _opened) > Opens ? throw new BackupException("the disk is gone") : files.OpenAsync(folder, name, cancellation);

        public Task RemoveAsync(string folder, string name, CancellationToken cancellation) => files.RemoveAsync(folder, name, cancellation);

        public void Dispose()
        {
        }
    }
}
