namespace Dynamo.Layout.Tests;

/// <summary>The checker excuses exactly what the manual names as a limit.</summary>
public sealed class ExcuseTests
{
    private static IEnumerable<string> Excuses => File.ReadLines(Repository.At("tests/Checker/Excuse.cs"))
        .SkipWhile(line => line != "{").Select(line => line.Trim(' ', ','))
        .Where(line => line.Length > 0 && char.IsLetter(line[0]));

    [Fact]
    public void Excuses_match_the_limits_one_to_one()
    {
        var limits = File.ReadLines(Repository.At("docs/reference/guarantees.md")).SkipWhile(line => line != "## Limits")
            .Where(line => line.StartsWith("- ", StringComparison.Ordinal))
            .Select(line => line.Split("**")[1].TrimEnd('.').Replace(" ", "", StringComparison.Ordinal)).ToArray();

        Assert.NotEmpty(limits);
        var anyCase = StringComparer.OrdinalIgnoreCase;
        Assert.Equal(Excuses.Order(anyCase), limits.Order(anyCase), anyCase);
    }

    [Fact]
    public void Some_rule_uses_each_excuse()
    {
        string[] folders = ["tests/Checker", "tests/Dynamo.Simulation.Tests"];
        var code = string.Concat(folders
            .SelectMany(folder => Directory.EnumerateFiles(Repository.At(folder), "*.cs", SearchOption.AllDirectories))
            .Select(File.ReadAllText));

        Assert.DoesNotContain(Excuses, name => !code.Contains($"Excuse.{name},", StringComparison.Ordinal));
    }
}
