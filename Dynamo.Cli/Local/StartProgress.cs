namespace Dynamo.Cli.Local;

/// <summary>What one poll has shown of a node that starts.</summary>
/// <param name="Work">The processor time that it has used.</param>
/// <param name="StateHash">Of its cluster state; null: it did not respond.</param>
internal readonly record struct NodeStart(string Name, TimeSpan Work, ulong? StateHash, bool HasRing);

/// <summary>
/// Tells a slow start from one that is stuck. Each kind of step can happen only so often, so every start ends or stalls.
/// </summary>
internal sealed class StartProgress
{
    public static readonly TimeSpan StallLimit = TimeSpan.FromSeconds(60);

    // An idle process uses a little processor time too, so its work cannot count for ever.
    private const int MaxWorkSeconds = 30;

    private readonly HashSet<(string Node, Step Step, int Number)> _seen = [];
    private int _mostAgreeing;
    private TimeSpan _lastStep;

    private enum Step { Work, Response, Ring }

    /// <param name="now">The time since the nodes were started.</param>
    /// <returns>No node has made a step for the <see cref="StallLimit"/>.</returns>
    public bool HasStalled(IReadOnlyList<NodeStart> nodes, TimeSpan now)
    {
        var before = _seen.Count + _mostAgreeing;
        foreach (var node in nodes)
        {
            if (node.StateHash is not null) _seen.Add((node.Name, Step.Response, 0));
            else _seen.Add((node.Name, Step.Work, Math.Min((int)node.Work.TotalSeconds, MaxWorkSeconds)));
            if (node.HasRing) _seen.Add((node.Name, Step.Ring, 0));
        }
        foreach (var alike in nodes.Where(node => node.HasRing).CountBy(node => node.StateHash.GetValueOrDefault()))
            _mostAgreeing = Math.Max(_mostAgreeing, alike.Value);
        if (_seen.Count + _mostAgreeing > before) _lastStep = now;
        return now - _lastStep >= StallLimit;
    }
}
