using System.Text.RegularExpressions;
using Dynamo.Core.Versioning;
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
internal static partial class KnownFaults
{
    public static IReadOnlyList<KnownFault> All { get; } =
    [
        // The violation lists the earlier puts of the value's writer, with commas.
        new("a context forgets its oldest put", ContextScripts.OutgrowContext, (found, _) =>
            found.Rule == Rule.NoFalseSibling && found.Text.Count(letter => letter == ',') > VersionSet.MaxContextRuns),
        new("a refill ignores hints", MemberScripts.RefillBesideHints, (found, world) =>
            found.Rule is Rule.ReadsSeeWrites or Rule.StrictQuorums or Rule.CompleteListing or Rule.CompleteQueries
            && MissesWriteOfOnePrimary().IsMatch(found.Text)
            && world.Clusters.SelectMany(cluster => cluster.Nodes).Any(node => node.Disk.Losses.Count > 0)),
    ];

    /// <returns>Null: the violation is new.</returns>
    public static string? NameOf(Violation found, SimWorld world) => All.FirstOrDefault(fault => fault.Signature(found, world))?.Name;

    // A read with R = N before the end of the run, and a write that one primary has taken.
    [GeneratedRegex(
        @"^(?!.*final ).* Ok \(r (?<n>\d)/\d, on 0 of \k<n>\).*misses .* Ok \(r \d/\d, on 1 of \k<n>\)",
        RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex MissesWriteOfOnePrimary();
}
