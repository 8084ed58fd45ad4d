using System.Collections.Concurrent;
using Dynamo.Actors.Telemetry;

namespace Dynamo.Actors.Tests.Telemetry;

public sealed class LogQueueTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private readonly BlockingCollection<string> _written = [];
    private readonly ManualResetEventSlim _output = new();
    private readonly LogQueue _queue;

    public LogQueueTests() => _queue = new LogQueue(_written.Add);

    public void Dispose()
    {
        _output.Set();
        _queue.Dispose();
    }

    [Fact]
    public void Failed_writes_are_counted_in_one_line_when_output_works_again()
    {
        _queue.Add(LogLineKind.Ordinary, 1, () => throw new IOException("No space left on device"));
        _queue.Add(LogLineKind.Audit, 1, () => throw new AggregateException(new IOException("No space left on device")));
        Add(LogLineKind.Ordinary, "first");
        Assert.Equal(["first", "dropped log lines: 2, of which audit lines: 1 (No space left on device)"], Take(2));

        Add(LogLineKind.Ordinary, "second");
        Add(LogLineKind.Ordinary, "third");
        Assert.Equal(["second", "third"], Take(2));
    }

    [Fact]
    public void A_flood_on_stalled_output_takes_no_room_from_the_audit_and_the_exit()
    {
        _queue.Add(LogLineKind.Ordinary, 1, _output.Wait);
        // Only one line of this length fits.
        for (var i = 0; i < 4; i++) Add(LogLineKind.Ordinary, $"flood {i}", LogQueue.MaxChars / 2);
        for (var i = 0; i < 2; i++) Add(LogLineKind.Audit, $"audit {i}", LogQueue.MaxChars / 2);
        Add(LogLineKind.Exit, "exit", LogQueue.MaxChars / 2);

        _output.Set();

        Assert.Equal(
            ["flood 0", "audit 0", "exit", "dropped log lines: 4, of which audit lines: 1 (the output was too slow)"], Take(4));
    }

    [Fact]
    public async Task Stalled_output_does_not_keep_the_queue_from_closing()
    {
        _queue.Add(LogLineKind.Ordinary, 1, _output.Wait);
        Add(LogLineKind.Exit, "exit");

        await Task.Run(_queue.Dispose).WaitAsync(Limit);

        Assert.Empty(_written);
    }

    private void Add(LogLineKind kind, string line, int chars = 1) => _queue.Add(kind, chars, () => _written.Add(line));

    private string[] Take(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => _written.TryTake(out var line, Limit) ? line : "nothing")];
}
