using System.Text.RegularExpressions;
using Dynamo.Cluster.Tests.Faults;

namespace Dynamo.Cluster.Tests;

/// <summary>A command of the manual.</summary>
/// <param name="Site">The name in its prompt, as in <c>east$</c>; empty: it has none.</param>
internal sealed record ManualStep(string Site, string Line);

/// <summary>Types the commands of a page under docs/operate beside nodes that no `dynamo up` looks after.</summary>
internal sealed partial class Manual(string page) : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private readonly string _text = File.ReadAllText(Path.Combine(TutorialTests.RootOf(), "docs", "operate", page));
    private readonly Cli _dynamo = new();

    /// <summary>The page's example addresses and paths, and what stands for them in this test.</summary>
    public Dictionary<string, string> Names { get; } = new() { ["/mnt/"] = "" };

    public void Dispose() => _dynamo.Dispose();

    /// <summary>The commands of a section in their order, from its code blocks and its sentences.</summary>
    public ManualStep[] StepsOf(string heading)
    {
        var section = _text.Split($"# {heading}\n")[1].Split("\n##")[0];
        return [.. Step().Matches(section).Select(step => new ManualStep(step.Groups["site"].Value, step.Groups["line"].Value.Trim()))];
    }

    /// <summary>The section's first command that has this text.</summary>
    public string LineOf(string heading, string part) =>
        StepsOf(heading).First(step => step.Line.Contains(part, StringComparison.Ordinal)).Line;

    public Task<Outcome> RunAsync(WiredNode contact, string line) => _dynamo.PasteAsync($$"""
        dynamo() { '{{_dynamo.Program}}' "$@" --contact {{contact.Address}} --timeout 30s; }
        {{Names.Aggregate(line, (text, name) => text.Replace(name.Key, name.Value, StringComparison.Ordinal))}}
        """);

    public async Task<string> DoneAsync(WiredNode contact, string line)
    {
        var outcome = await RunAsync(contact, line);
        Assert.True(outcome.Status == 0, $"{line}: {outcome}");
        return outcome.Output;
    }

    /// <summary>Repeats a command until it passes.</summary>
    public async Task RepeatAsync(WiredNode contact, string line)
    {
        Outcome? last = null;
        try
        {
            await Waiting.UntilAsync(async () => (last = await RunAsync(contact, line)).Status == 0, Limit, line);
        }
        catch (TimeoutException)
        {
            Assert.Fail($"{line}: {last}");
        }
    }

    public Task UntilStatusHasAsync(WiredNode contact, string text) =>
        RepeatAsync(contact, $"dynamo admin status >status.txt || true; cat status.txt; grep -q '{text}' status.txt");

    public Task UntilStatusLacksAsync(WiredNode contact, string text) =>
        RepeatAsync(contact, $"dynamo admin status >status.txt; cat status.txt; ! grep -q '{text}' status.txt");

    [GeneratedRegex(
        @"^ *((?<site>\w+)\$ )?(?<line>(dynamo|touch) [^#\n]*)|`(?<line>(dynamo|touch) [^`]*)`",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Step();
}
