using System.Diagnostics.Metrics;
using Dynamo.Bench.Processes;

#pragma warning disable MA0047 // The runtime looks for a type of this name outside any namespace.

/// <summary>
/// Runs before anything else in each process of a measured system, the product's included, and counts sent frames from the transport's meter. Uses only
/// the runtime, since other processes have nothing else of this program.
/// </summary>
internal static class StartupHook
{
    private const string Counted = "frames.sent";
    private const int LookMs = 20;
    private static readonly MeterListener Listener = new();

    // Kept, or it would end.
    private static Timer? s_looks;

    public static void Initialize()
    {
        if (FrameFolder.OfThisProcess is not { } folder) return;
        // Created for the first counter: a process without one has no file, which tells the driver that it does not count.
        var frames = new Lazy<FrameCount>(() => new FrameCount(folder, Environment.ProcessId));
        Listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument is Counter<long> or ObservableCounter<long> && instrument.Name.EndsWith(Counted, StringComparison.Ordinal))
                listener.EnableMeasurementEvents(instrument, instrument.IsObservable ? new Total(frames.Value) : frames.Value);
        };
        Listener.SetMeasurementEventCallback<long>(static (_, sent, _, to) =>
        {
            // It is neither when a look comes while the counter is being enabled or disposed.
            if (to is Total total) total.Is(sent);
            else if (to is FrameCount count) count.Add(sent);
        });
        Listener.Start();
        // The product tells its counts only when it is asked.
        s_looks = new Timer(_ => Listener.RecordObservableInstruments(), null, LookMs, LookMs);
    }

    /// <summary>A counter that tells its total.</summary>
    private sealed class Total(FrameCount frames)
    {
        private long _last;

        public void Is(long total) => frames.Add(total - Interlocked.Exchange(ref _last, total));
    }
}
