namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>The threads of the whole machine that were running or waiting for a CPU, divided by its CPUs.</summary>
internal readonly record struct QueueSample(double At, double PerCpu);

/// <summary>Samples the kernel's run queue on a thread of its own, until it is disposed.</summary>
internal sealed class RunQueue : IDisposable
{
    private const string Runnable = "procs_running ";
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private readonly List<QueueSample> _samples = [];
    private readonly ManualResetEventSlim _over = new(initialState: false, spinCount: 0);
    private readonly Thread _sampler;

    public RunQueue(Func<double> now)
    {
        _sampler = new Thread(() =>
        {
            do _samples.Add(new(now(), Read()));
            while (!_over.Wait(Interval));
        })
        { IsBackground = true };
        _sampler.Start();
    }

    public IReadOnlyList<QueueSample> Stop()
    {
        _over.Set();
        _sampler.Join();
        return _samples;
    }

    public void Dispose()
    {
        Stop();
        _over.Dispose();
    }

    private static double Read()
    {
        var lines = File.ReadAllLines("/proc/stat");
        // The first line is the sum of all CPUs.
        var cpus = lines.Count(line => line.StartsWith("cpu", StringComparison.Ordinal)) - 1;
        var threads = int.Parse(lines.First(line => line.StartsWith(Runnable, StringComparison.Ordinal))[Runnable.Length..]);
        // The sampler itself is one of them.
        return (threads - 1d) / cpus;
    }
}
