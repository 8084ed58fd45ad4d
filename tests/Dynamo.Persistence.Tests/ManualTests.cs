using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace Dynamo.Persistence.Tests;

/// <summary>The configuration that docs/use/persistence.md shows.</summary>
public sealed class ManualTests
{
    private const string JournalId = "akka.persistence.journal.billing";
    private const string SnapshotStoreId = "akka.persistence.snapshot-store.billing";

    // Akka merges a plugin's section with its own fallback, and reads the result before the plugin can add defaults.
    [Theory]
    [InlineData(DynamoPersistence.JournalId, JournalId, "journal-plugin-fallback")]
    [InlineData(DynamoPersistence.SnapshotStoreId, SnapshotStoreId, "snapshot-store-plugin-fallback")]
    public void The_second_journal_overrides_each_default_of_Akka_that_the_first_does(
        string firstId, string secondId, string fallbackName)
    {
        var ofAkka = Akka.Persistence.Persistence.DefaultConfig().GetConfig($"akka.persistence.{fallbackName}");
        var first = DynamoPersistence.DefaultConfig.GetConfig(firstId);
        var second = SecondJournal().GetConfig(secondId).WithFallback(ofAkka);

        var overridden = PathsIn(first.Root, prefix: "").Where(ofAkka.HasPath).ToArray();

        Assert.Contains("circuit-breaker.max-failures", overridden);
        Assert.Equal(
            overridden.Select(path => $"{path} = {first.GetString(path)}"),
            overridden.Select(path => $"{path} = {second.GetString(path)}"));
    }

    private static Config SecondJournal()
    {
        var page = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "persistence.md"));
        var blocks = page.Split("```hocon").Skip(1).Select(rest => rest.Split("```")[0]);
        return ConfigurationFactory.ParseString(blocks.Single(block => block.Contains("journal.billing", StringComparison.Ordinal)));
    }

    private static IEnumerable<string> PathsIn(HoconValue section, string prefix) => section.GetObject().Items.SelectMany(
        item => item.Value.IsObject() ? PathsIn(item.Value, $"{prefix}{item.Key}.") : [prefix + item.Key]);
}
