using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>A fault of the product that has been found and is not fixed yet.</summary>
/// <param name="Script">Shows the fault, and nothing else.</param>
/// <param name="Signature">
/// Whether a violation in any run is this fault. It names the rules and the circumstances, since it hides what it matches.
/// </param>
internal sealed record KnownFault(string Name, Func<SimulationRun> Script, Func<Violation, SimWorld, bool> Signature);

/// <summary>
/// The one list of known faults. Runs report them as known, and pass. Once a fault is fixed, delete its entry, and name
/// its script in <see cref="KnownFaultTests.Fixed"/>.
/// </summary>
internal static class KnownFaults
{
    public static IReadOnlyList<KnownFault> All { get; } = [];

    /// <returns>Null: the violation is new.</returns>
    public static string? NameOf(Violation found, SimWorld world) => All.FirstOrDefault(fault => fault.Signature(found, world))?.Name;
}
