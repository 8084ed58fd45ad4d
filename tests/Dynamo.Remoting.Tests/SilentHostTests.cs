using System.Diagnostics;
using System.Net;
using Dynamo.Remoting.Tests.Support;
using Dynamo.Tests.Support;

namespace Dynamo.Remoting.Tests;

/// <summary>A name server or a file system that never responds.</summary>
public sealed class SilentHostTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private readonly string _folder = Directory.CreateTempSubdirectory("dynamo-silent-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_lookup_that_hangs_can_be_given_up_and_takes_one_thread_outside_the_pool()
    {
        using var server = new ManualResetEventSlim();
        var (calls, wasInPool) = (0, false);
        var lookups = new NameLookups(_ =>
        {
            Interlocked.Increment(ref calls);
            wasInPool = Thread.CurrentThread.IsThreadPoolThread;
            server.Wait();
            return [IPAddress.Loopback];
        });
        using var impatient = new CancellationTokenSource();
        var (abandoned, kept) = (lookups.ResolveAsync("n2", impatient.Token), lookups.ResolveAsync("n2", default));

        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned.WaitAsync(Limit));
        server.Set();

        Assert.Equal([IPAddress.Loopback], await kept.WaitAsync(Limit));
        Assert.Equal((1, false), (calls, wasInPool));
        await lookups.ResolveAsync("n2", default).WaitAsync(Limit);
        Assert.Equal(2, calls);
    }

    // Opening a named pipe blocks until it has a writer.
    [LinuxFact]
    public async Task A_file_whose_read_hangs_keeps_its_value_until_it_is_replaced()
    {
        var (path, pipe) = (Path.Combine(_folder, "tokens"), Path.Combine(_folder, "pipe"));
        await File.WriteAllTextAsync(path, "old");
        List<Exception> failures = [];
        var file = new ReloadedFile<string>(path, content => content.ToText(), failures.Add, new SecondPerReading());
        using (var mkfifo = Process.Start("mkfifo", pipe)) await mkfifo.WaitForExitAsync();
        File.Delete(path);
        File.CreateSymbolicLink(path, pipe);

        Assert.Equal(("old", "old"), await Task.Run(() => (file.Value, file.Value)).WaitAsync(Limit));
        Assert.IsType<TimeoutException>(Assert.Single(failures));

        File.Delete(path);
        await File.WriteAllTextAsync(path, "new");
        Assert.True(SpinWait.SpinUntil(() => file.Value == "new", Limit));

        // The hung reads end, with an outdated content.
        await new FileStream(pipe, FileMode.Open, FileAccess.Write, FileShare.ReadWrite).DisposeAsync();
        Assert.Equal("new", file.Value);
    }
}
