namespace Dynamo.Cluster.Tests;

/// <summary>The log of a node in the background, while others rotate it.</summary>
[Collection(Crowd.Nodes)]
public sealed class LogRotationTests : IDisposable
{
    private const string Last = "node n1 has stopped";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private readonly Cli _dynamo = new();

    private string Log => Path.Combine(_dynamo.Folder, ".dynamo", "n1.log");

    private string Moved => Log + ".1";

    public void Dispose() => _dynamo.Dispose();

    [Fact]
    public async Task A_log_that_was_emptied_begins_anew()
    {
        await UpAsync();
        using (var log = new FileStream(Log, FileMode.Open, FileAccess.Write, FileShare.ReadWrite)) log.SetLength(0);
        await DownAsync();
        var lines = await File.ReadAllTextAsync(Log);
        Assert.Contains(Last, lines, StringComparison.Ordinal);
        Assert.DoesNotContain('\0', lines);
    }

    [Fact]
    public async Task A_log_that_was_moved_away_is_opened_again_on_a_signal_as_soon_as_that_is_possible()
    {
        await UpAsync();
        File.Move(Log, Moved);
        Directory.CreateDirectory(Log);
        HangUp();
        await Waiting.UntilAsync(async () => (await File.ReadAllTextAsync(Moved)).Contains("cannot reopen the log", StringComparison.Ordinal), Limit);
        Directory.Delete(Log);
        HangUp();
        await Waiting.UntilAsync(() => Task.FromResult(File.Exists(Log)), Limit);
        await DownAsync();
        Assert.Contains(Last, await File.ReadAllTextAsync(Log), StringComparison.Ordinal);
        Assert.DoesNotContain(Last, await File.ReadAllTextAsync(Moved), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_was_started_under_nohup_reopens_its_log_too()
    {
        var up = await _dynamo.PasteAsync($"nohup '{_dynamo.Program}' up --detach --nodes 1 --port {Cli.FreePorts(1)}");
        Assert.True(up.Status == 0, up.Errors);
        File.Move(Log, Moved);
        HangUp();
        await Waiting.UntilAsync(() => Task.FromResult(File.Exists(Log)), Limit);
        await DownAsync();
        Assert.Contains(Last, await File.ReadAllTextAsync(Log), StringComparison.Ordinal);
    }

    private void HangUp() => Cli.Signal(Assert.Single(_dynamo.Processes()), "HUP");

    private async Task UpAsync() => Assert.Equal(0, (await _dynamo.RunAsync("up", "--detach", "--nodes", "1", "--port", $"{Cli.FreePorts(1)}")).Status);

    private async Task DownAsync() => Assert.Equal(0, (await _dynamo.RunAsync("down")).Status);
}
