using System.Reflection;
using System.Text;
using Dynamo.Tests.Support;
using Xunit.Abstractions;

namespace Dynamo.Client.Tests.Codecs.Generated;

/// <summary>
/// Runs seeded models through the document codec. DYNAMO_MODEL_SEED sets the first seed, and DYNAMO_MODELS the number of
/// models.
/// </summary>
[Trait("Level", "Soak")]
public sealed class GeneratedModelTests(ITestOutputHelper output)
{
    private readonly List<(string Subject, Verdict Verdict)> _verdicts = [];
    private readonly List<string> _failures = [];

    [Fact]
    public async Task Document_loses_nothing_and_misreads_no_value_of_the_former_codecs()
    {
        var seeds = Enumerable.Range(Setting("DYNAMO_MODEL_SEED", 1), Setting("DYNAMO_MODELS", 2000));
        var models = seeds.Select(seed => new GeneratedModel(seed)).ToList();
        var assembly = Assembly.Load(await ModelCompiler.CompileAsync(models));
        var stored = File.ReadLines(Versions.At("a6fdea25/json-documents.tsv"))
            .Select(line => line.Split('\t')).ToDictionary(cells => cells[0]);

        foreach (var model in models)
        {
            var trial = new ModelTrial(model, assembly);
            var outcome = trial.Run();
            Record(model, "Document", outcome, isAllowed: IsClearRefusal(outcome) && !model.IsPlain);
            if (stored.GetValueOrDefault(model.Name) is not [_, var codec, var json, var state]) continue;
            var upgraded = trial.Upgrade(Encoding.UTF8.GetBytes(json), state, keepsNames: !model.UsesWebJson);
            var isLoud = IsClearRefusal(upgraded) || upgraded.Verdict == Verdict.Unreadable;
            Record(model, $"Values of {codec}", upgraded, isAllowed: isLoud && !model.IsPlain);
        }

        foreach (var subject in _verdicts.GroupBy(entry => entry.Subject, entry => entry.Verdict))
        {
            var counts = subject.Order().CountBy(verdict => verdict).Select(count => $"{count.Value} {count.Key}");
            output.WriteLine($"{subject.Key}: {string.Join(", ", counts)}");
        }
        Assert.True(_failures.Count == 0, string.Join('\n', _failures));
    }

    private static int Setting(string name, int byDefault) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text) : byDefault;

    private static bool IsClearRefusal(Outcome outcome) => outcome.Verdict == Verdict.Refused
        && outcome.Detail.StartsWith(nameof(NotSupportedException), StringComparison.Ordinal);

    /// <summary>Counts an outcome. Unless it is allowed, any verdict but Kept fails the test.</summary>
    private void Record(GeneratedModel model, string subject, Outcome outcome, bool isAllowed)
    {
        _verdicts.Add((subject, outcome.Verdict));
        if (outcome.Verdict != Verdict.Kept && !isAllowed)
            _failures.Add($"{subject}: {outcome.Verdict}: {model}: {outcome.Detail}");
    }
}
