using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>A failure that a starved machine explains.</summary>
internal sealed record StarvedFailure(Failure Failure, string Evidence)
{
    public override string ToString() => $"{Failure} ({Evidence})";
}

/// <summary>The result of a world.</summary>
/// <param name="Faults">Broken rules, and the failures that nothing explains.</param>
/// <param name="Unjudged">The failures that a starved machine explains.</param>
/// <param name="Summary">The world's length, requests and run queue.</param>
internal sealed record Verdict(
    IReadOnlyList<string> Faults, IReadOnlyList<StarvedFailure> Unjudged, Tally Tally, string Summary)
{
    // The limits of a key that the workload may exceed: its siblings' bytes, and the races of one conditional write.
    private static readonly string[] StatedLimits = ["dynamo.limits.record-bytes", "changed during each of"];

    // A mirror turns its own feed off now and then, and judges each expired cursor itself.
    private static readonly string[] FeedIsOff = ["because the feed was turned off", "has no feed"];

    public bool HasPassed => Faults.Count == 0 && Unjudged.Count == 0;

    public bool IsJudged => Faults.Count > 0 || Unjudged.Count == 0;

    public string Result => Faults.Count > 0 ? "FAILED" : Unjudged.Count > 0 ? "not judged" : "passed";

    /// <summary>The verdict of a world's second run. A delay that the first run had too is a fault.</summary>
    public Verdict After(Verdict first)
    {
        var earlier = first.Unjudged.Select(starved => starved.Failure.Kind).ToHashSet();
        var byRepeat = Unjudged.ToLookup(starved => earlier.Contains(starved.Failure.Kind));
        return this with
        {
            Faults = [.. Faults, .. byRepeat[true].Select(starved => $"{starved}, as in the first run")],
            Unjudged = [.. byRepeat[false]],
        };
    }

    public static Verdict Of(Logbook logbook, History history, IReadOnlyList<QueueSample> queue)
    {
        var requests = history.Operations;
        var starvation = new Starvation(queue, [.. logbook.NodeLog], requests);
        List<string> faults = [.. logbook.Violations.Select(violation => $"{violation}")];
        List<StarvedFailure> unjudged = [];
        var inOutages = 0;
        foreach (var failure in logbook.Failures.Concat(FailuresOf(requests)).OrderBy(failure => failure.End))
        {
            if (logbook.Outages.Any(outage => outage.Explains(failure))) inOutages++;
            else if (starvation.EvidenceFor(failure) is { } evidence) unjudged.Add(new(failure, evidence));
            else faults.Add($"{failure}");
        }
        // An outage may explain a failed command, but a world that has skipped its checks must not pass.
        if (faults.Count == 0 && unjudged.Count == 0)
            faults.AddRange(logbook.AbortedParts.Select(part => $"{part} has ended early after a failed command"));
        var summary = $"{logbook.Now:0} s, {requests.Count} requests, {inOutages} failures in outages, "
            + $"{starvation.QueueBetween(0, logbook.Now):0.0} runnable threads per CPU";
        return new(faults, unjudged, logbook.Tally, summary);
    }

    private static IEnumerable<Failure> FailuresOf(IEnumerable<Operation> requests) =>
        from o in requests
        where o is { Ending: Ending.Unknown or Ending.NoEffect, Error: not null }
        where !StatedLimits.Any(limit => o.Error!.Contains(limit, StringComparison.Ordinal))
        where o.Verb != Verb.Watch || !FeedIsOff.Any(text => o.Error!.Contains(text, StringComparison.Ordinal))
        select new Failure($"{o.Verb} {o.Key}", o.Start, o.End, Failure.ClassOf(o.Error!), o.Error!) { Request = o };
}
