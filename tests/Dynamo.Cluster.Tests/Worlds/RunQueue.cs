namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>The threads of the whole machine that were running or waiting for a CPU, divided by its CPUs.</summary>
internal readonly record struct QueueSample(double At, double PerCpu);

/// <summary>Samples the kernel's run queue on a thread of its own, until it is disposed.</summary>
internal sealed class RunQueue : IDisposable
{
    private const string Runnable = "procs_running ";
    private const double IdleQueue = 0.5;
    private const int MaxIdleWaitSeconds = 30;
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

    /// <summary>Waits until other programs leave most of the machine free for a whole second.</summary>
    /// <returns>False if they have not within half a minute.</returns>
    public static async Task<bool> AwaitIdleAsync()
    {
        for (var second = 0; second < MaxIdleWaitSeconds; second++)
        {
            using var queue = new RunQueue(() => 0);
            await Task.Delay(TimeSpan.FromSeconds(1));
            if (queue.Stop().Average(sample => sample.PerCpu) < IdleQueue) return true;
        }
        return false;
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
