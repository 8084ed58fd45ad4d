using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>Ends a mutant's run as soon as it has broken <see cref="Scenario.Sought"/>.</summary>
public static class FirstViolation
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(4);

    /// <param name="check">The violations so far; null ends the watch.</param>
    public static void Watch(SimWorld world, Scenario scenario, Func<IEnumerable<Violation>?> check) => world.At(Interval, () =>
    {
        if (scenario.Sought is null || check() is not { } violations) return;
        EndIfAmong(violations, scenario);
        Watch(world, scenario, check);
    });

    public static void EndIfAmong(IEnumerable<Violation> violations, Scenario scenario)
    {
        if (violations.FirstOrDefault(violation => violation.Rule == scenario.Sought) is { } found)
            throw new FoundException($"{found}");
    }

    public sealed class FoundException(string violation) : Exception(violation);
}
