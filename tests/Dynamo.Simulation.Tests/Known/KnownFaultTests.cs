using Dynamo.Simulation.Tests.World;
using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Each known fault is an expected failure, which fails once its script passes.</summary>
public sealed class KnownFaultTests(ITestOutputHelper output)
{
    [Fact]
    public void Each_known_fault_still_shows_and_matches_its_signature() => Assert.All(KnownFaults.All, fault =>
    {
        var run = OwnThread.Run(fault.Script);

        Assert.True(run.Faults.Count == 0, $"the signature of {fault.Name} misses: {string.Join('\n', run.Faults)}");
        Assert.True(run.Known.ContainsKey(fault.Name), $"{fault.Name} is fixed: move its script to {nameof(Fixed)}");
        output.WriteLine($"{fault.Name}: {run.Known[fault.Name]}");
    });

    [Fact]
    public void No_fixed_fault_returns() => Assert.All(Fixed, script =>
    {
        var run = OwnThread.Run(script);

        Assert.Empty(run.Faults.Concat(run.Known.Values));
    });

    /// <summary>The scripts of the faults that have left the list.</summary>
    internal static IEnumerable<Func<SimulationRun>> Fixed =>
    [
    ];
}
