using Dynamo.Client.Admin;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>Estimates when all transfers end, from the progress of each receiving node in the last half minute.</summary>
internal sealed class TransferForecast
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(30);

    private readonly List<(TimeSpan At, Dictionary<NodeId, double> Left)> _samples = [];

    /// <summary>Partitions are being received, and one sample says nothing about the speed.</summary>
    public bool NeedsSample => _samples is [var only] && only.Left.Values.Any(left => left > 0);

    /// <returns>The time that the slowest node needs; null if no node receives, or if one makes no progress.</returns>
    public TimeSpan? Add(IReadOnlyList<NodeTransfers> nodes, TimeSpan now)
    {
        var left = nodes.ToDictionary(node => node.Node, node => node.Receiving?.Sum(t => 1 - t.Progress) ?? 0);
        _samples.Add((now, left));
        while (_samples.Count > 2 && now - _samples[0].At > Window) _samples.RemoveAt(0);
        var (then, before) = _samples[0];
        var times = left.Where(node => node.Value > 0)
            .Select(node => before.GetValueOrDefault(node.Key) - node.Value is > 1e-6 and var done
                ? (now - then) * (node.Value / done)
                : (TimeSpan?)null)
            .ToList();
        return times.Contains(null) ? null : times.Max();
    }
}
