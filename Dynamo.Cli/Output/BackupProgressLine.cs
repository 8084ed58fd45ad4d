using Dynamo.Backup;

namespace Dynamo.Cli.Output;

/// <summary>Shows the latest progress of a backup, restore or check in a <see cref="LiveLine"/>.</summary>
internal sealed class BackupProgressLine : IProgress<BackupProgress>, IAsyncDisposable
{
    private readonly LiveLine _line;
    private volatile string _text = "starting";

    public BackupProgressLine() => _line = new LiveLine(() => _text, logs: true);

    public void Report(BackupProgress value)
    {
        var moved = value.Bytes > 0 ? $", {Human.Bytes(value.Bytes)}" : "";
        _text = $"{value.Step}: {100 * value.Share:0} %{moved}";
    }

    public ValueTask DisposeAsync() => _line.DisposeAsync();
}
