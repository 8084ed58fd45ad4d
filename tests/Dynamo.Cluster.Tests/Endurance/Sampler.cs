using System.ComponentModel;
using Dynamo.Cluster.Tests.Faults;

namespace Dynamo.Cluster.Tests.Endurance;

/// <summary>Collects the samples of a run, and appends each to a CSV file at once.</summary>
internal sealed class Sampler
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private readonly List<Sample> _samples = [];
    private readonly Lock _gate = new();
    private readonly string _file;
    private readonly Func<TimeSpan> _elapsed;

    public Sampler(string file, Func<TimeSpan> elapsed)
    {
        _file = file;
        _elapsed = elapsed;
        File.WriteAllLines(file, ["minute,source,gauge,value"]);
    }

    public Sample[] ToArray()
    {
        lock (_gate) return [.. _samples];
    }

    public void Add(string source, Gauge gauge, double value)
    {
        var sample = new Sample(_elapsed().TotalMinutes, source, gauge, value);
        var line = FormattableString.Invariant($"{sample.Minute:0.00},{source},{gauge.Name},{value:0.#}");
        lock (_gate)
        {
            _samples.Add(sample);
            File.AppendAllLines(_file, [line]);
        }
    }

    /// <summary>Samples the nodes' processes and disks until the run is over.</summary>
    public async Task WatchAsync(IReadOnlyList<WiredNode> nodes, CancellationToken over)
    {
        while (!over.IsCancellationRequested)
        {
            foreach (var node in nodes) Measure(node);
            await Task.Delay(Interval, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Measure(WiredNode node)
    {
        NodeFigures figures;
        long bytes;
        try
        {
            figures = NodeFigures.Of(node.ProcessId);
            bytes = new DirectoryInfo(node.DataDir).EnumerateFiles("*", SearchOption.AllDirectories)
                .Sum(file => file.Exists ? file.Length : 0);
        }
        catch (Exception e) when (e is IOException or ArgumentException or InvalidOperationException or Win32Exception)
        {
            // A file was closed meanwhile, or the node has ended, which the minute's check reports.
            return;
        }
        Add(node.Name, Gauge.Memory, figures.MemoryMegabytes);
        Add(node.Name, Gauge.Disk, bytes / 1e6);
        Add(node.Name, Gauge.Descriptors, figures.Files + figures.Sockets);
        Add(node.Name, Gauge.Threads, figures.Threads);
    }
}
