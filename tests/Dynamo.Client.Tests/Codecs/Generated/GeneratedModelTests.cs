using System.Reflection;
using Xunit.Abstractions;

namespace Dynamo.Client.Tests.Codecs.Generated;

/// <summary>
/// Runs seeded models through the JSON codecs of today, of 0.9.0 and of 0.10.0. DYNAMO_MODEL_SEED sets the first seed,
/// and DYNAMO_MODELS the number of models.
/// </summary>
[Trait("Level", "Soak")]
public sealed class GeneratedModelTests(ITestOutputHelper output)
{
    private static readonly (string Version, string Commit)[] Releases = [("0.9.0", "dab1e58a"), ("0.10.0", "19284a6c")];

    private readonly List<(string Subject, Verdict Verdict)> _verdicts = [];
    private readonly List<string> _failures = [];

    [Fact]
    public async Task Document_loses_nothing_and_the_old_codecs_keep_what_a_release_kept()
    {
        var seeds = Enumerable.Range(Setting("DYNAMO_MODEL_SEED", 1), Setting("DYNAMO_MODELS", 2000));
        var models = seeds.Select(seed => new GeneratedModel(seed)).ToList();
        var assembly = Assembly.Load(await ModelCompiler.CompileAsync(models, Releases.Select(release => release.Commit)));

        foreach (var model in models) Judge(model, new ModelTrial(model, assembly));

        foreach (var subject in _verdicts.GroupBy(entry => entry.Subject, entry => entry.Verdict))
        {
            var counts = subject.Order().CountBy(verdict => verdict).Select(count => $"{count.Value} {count.Key}");
            output.WriteLine($"{subject.Key}: {string.Join(", ", counts)}");
        }
        Assert.True(_failures.Count == 0, string.Join('\n', _failures));
    }

    private static int Setting(string name, int byDefault) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text) : byDefault;

    // The models on which the releases conflict, so that one rule cannot keep both (docs/reference/json-codecs.md).
    private static bool IsConflict(GeneratedModel model, Outcome outcome)
    {
        // 0.9.0 kept the constructor's handler, and 0.10.0 dropped it. Another handler may add to it or repeat it.
        var hasTwoHandlers = model.Kinds.Any(kind => kind.EndsWith(IdiomParts.AnotherHandler, StringComparison.Ordinal));
        if (hasTwoHandlers && outcome.Detail.Contains("subscribe different handlers", StringComparison.Ordinal)) return true;

        // A Sku is stored as {}. 0.9.0 read that as the default, and 0.10.0 kept the initializer's value.
        const string DefaultSku = "get-only of Sku, initialized, set to its default";
        var hasDefaultSku = model.Kinds.Any(kind => kind.StartsWith(DefaultSku, StringComparison.Ordinal));
        return hasDefaultSku && (outcome.Verdict == Verdict.Refused || outcome.Detail.Contains("tea", StringComparison.Ordinal));
    }

    private void Judge(GeneratedModel model, ModelTrial trial)
    {
        var document = trial.Run(trial.Document);
        var isClearRefusal = document.Verdict == Verdict.Refused
            && document.Detail.StartsWith(nameof(NotSupportedException), StringComparison.Ordinal);
        Record(model, "Document", document, isAllowed: isClearRefusal && !model.IsPlain);

        var today = trial.Run(trial.OldCodec(commit: null));
        var isKeptByRelease = false;
        foreach (var (version, commit) in Releases)
        {
            var released = trial.Run(trial.OldCodec(commit));
            Record(model, $"Old codecs of {version}", released, isAllowed: true);
            if (released.Verdict != Verdict.Kept) continue;
            isKeptByRelease = true;
            var read = trial.Read(trial.OldCodec(commit: null), released.Document);
            Record(model, $"Documents of {version}, read today", read, IsConflict(model, read));
        }
        var mayFail = isKeptByRelease ? IsConflict(model, today) : today.Verdict != Verdict.Unreadable;
        Record(model, "Old codecs today", today, mayFail);

        if (!model.UsesWebJson || today.Verdict != Verdict.Kept || document.Verdict != Verdict.Kept) return;
        Record(model, "Documents of WebJson, read by Document", trial.Read(trial.Document, today.Document), isAllowed: false);
        // Only Document stores public fields, so WebJson may find an unknown field.
        var back = trial.Read(trial.OldCodec(commit: null), document.Document);
        var hasFields = model.Kinds.Any(kind =>
            kind.StartsWith("public field", StringComparison.Ordinal) || kind.Contains("(int, int)"));
        Record(model, "Documents of Document, read by WebJson", back, isAllowed: hasFields && back.Verdict == Verdict.Unreadable);
    }

    /// <summary>Counts an outcome. Unless it is allowed, any verdict but Kept fails the test.</summary>
    private void Record(GeneratedModel model, string subject, Outcome outcome, bool isAllowed)
    {
        _verdicts.Add((subject, outcome.Verdict));
        if (outcome.Verdict != Verdict.Kept && !isAllowed)
            _failures.Add($"{subject}: {outcome.Verdict}: {model}: {outcome.Detail}");
    }
}
