using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Linearizable;

public sealed class LedgerModelTests
{
    private const int Seeds = 1000;

    public static TheoryData<LedgerMutation> Mutations => [.. Enum.GetValues<LedgerMutation>().Except([LedgerMutation.None])];

    [Fact]
    [Trait("Level", "Soak")]
    public void Balances_ledgers_and_acknowledgements_agree() => Assert.Null(FirstViolation(LedgerMutation.None));

    [Theory]
    [MemberData(nameof(Mutations))]
    public void The_checker_catches_each_broken_rule(LedgerMutation mutation) =>
        Assert.Contains($"{Rule.LedgersAgree}", FirstViolation(mutation), StringComparison.Ordinal);

    private static string? FirstViolation(LedgerMutation mutation) => OwnThread.Run(() => (
        from seed in Enumerable.Range(1, Seeds)
        from violation in LedgerModel.Run(seed, mutation)
        select $"seed {seed}: {violation}").FirstOrDefault());
}
