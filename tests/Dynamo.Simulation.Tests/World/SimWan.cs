namespace Dynamo.Simulation.Tests.World;

/// <summary>The network between data centres.</summary>
public sealed class SimWan(SimWorld world)
{
    private readonly HashSet<(string, string)> _cuts = [];
    private readonly List<string> _isolated = [];
    private readonly Dictionary<(string, string), TimeSpan> _busyUntil = [];

    /// <summary>One way.</summary>
    public TimeSpan Delay { get; set; } = TimeSpan.FromMilliseconds(40);

    /// <summary>Of each direction between two sites.</summary>
    public double BytesPerSecond { get; set; } = double.PositiveInfinity;

    /// <summary>All frames that were sent between sites.</summary>
    public long Bytes { get; private set; }

    public void Cut(string a, string b) => _cuts.UnionWith([(a, b), (b, a)]);

    public void Heal() => _cuts.Clear();

    /// <summary>Cuts a site off from all others until the result is disposed, whatever else heals meanwhile.</summary>
    public IDisposable Isolate(string site)
    {
        _isolated.Add(site);
        return new Isolation(() => _isolated.Remove(site));
    }

    internal bool IsCut(SimProcess a, SimProcess b) => a.Site != b.Site
        && (_cuts.Contains((a.Site, b.Site)) || _isolated.Contains(a.Site) || _isolated.Contains(b.Site));

    /// <returns>The time that the WAN adds to a frame's way.</returns>
    internal TimeSpan Carry(SimProcess from, SimProcess to, int bytes)
    {
        if (from.Site == to.Site) return TimeSpan.Zero;
        Bytes += bytes;
        var queued = _busyUntil.GetValueOrDefault((from.Site, to.Site)) - world.Now;
        var wait = (queued > TimeSpan.Zero ? queued : TimeSpan.Zero) + TimeSpan.FromSeconds(bytes / BytesPerSecond);
        _busyUntil[(from.Site, to.Site)] = world.Now + wait;
        return wait + Delay;
    }

    private sealed class Isolation(Action end) : IDisposable
    {
        public void Dispose() => end();
    }
}
