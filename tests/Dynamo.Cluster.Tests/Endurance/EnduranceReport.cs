using Dynamo.Cluster.Tests.Faults;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Endurance;

/// <summary>Prints each minute's verdict and the run's, and keeps the history of each minute that does not pass.</summary>
internal sealed class EnduranceReport(Schedule schedule, string folder)
{
    private const int MaxPrintedFaults = 8;
    private readonly List<int> _failedMinutes = [];
    private Tally _tally = new();
    private Availability _availability = new(0, 0, 0);
    private int _starved;

    /// <summary>The run was interrupted, so the failures of its last minute mean nothing.</summary>
    public bool IsMuted { get; set; }

    /// <summary>In milliseconds. A failed request counts with the time that it took to fail.</summary>
    public static double P99Of(Minute minute) =>
        Quantile.Of(0.99, minute.Requests.Select(request => 1000 * (request.End - request.Start)));

    /// <param name="number">0: the set-up.</param>
    public async Task AddAsync(int number, Minute minute)
    {
        if (IsMuted) return;
        var verdict = minute.Judge();
        var title = number == 0 ? "set-up" : $"minute {number}, {KindOf(number)}";
        var latency = number == 0 ? "" : $", p99 {P99Of(minute):0} ms";
        var ownMemory = $"this process has {Environment.WorkingSet / 1e6:0} MB";
        Console.WriteLine($"{title}: {verdict.Result}: {verdict.Summary}{latency}; {ownMemory}");
        foreach (var fault in verdict.Faults.Take(MaxPrintedFaults)) Console.WriteLine($"  FAULT: {fault}");
        // If a failed command has ended the run, it is the last one.
        if (verdict.Unjudged is [.., var last]) Console.WriteLine($"  starved: {last}");
        _tally = Tally.Sum([_tally.Counts, verdict.Tally.Counts]);
        _availability += Availability.Of(minute.Requests);
        _starved += verdict.Unjudged.Count;
        if (verdict.Faults.Count > 0) _failedMinutes.Add(number);
        await minute.AppendEventsAsync(Path.Combine(folder, "events.txt"), title);
        if (verdict.HasPassed) return;
        var file = Path.Combine(folder, $"minute-{number}.txt");
        await minute.SaveHistoryAsync(file, verdict);
        Console.WriteLine($"  {verdict.Faults.Count} faults, {verdict.Unjudged.Count} starved failures: {file}");
    }

    /// <summary>Judges the watched nodes' samples, and draws the chart.</summary>
    /// <returns>True if the run has passed.</returns>
    public async Task<bool> FinishAsync(Sample[] samples, string[] watched, TimeSpan length, bool isComplete)
    {
        var judged = Enum.GetValues<Rule>().Except(_tally.IdleRules).Select(rule => $"{rule} {_tally.CountOf(rule)}");
        Console.WriteLine($"judged: {string.Join(", ", judged)}");
        Say($"{_availability}");
        if (_starved > 0) Say($"{_starved} requests or commands failed on a starved machine, and are not judged");
        var isLevel = isComplete && JudgeDrifts(Drift.Of(samples, watched, length.TotalMinutes));
        var chart = Path.Combine(folder, "endurance.svg");
        await File.WriteAllTextAsync(chart, EnduranceChart.Of(samples, watched, length.TotalMinutes));
        if (!isComplete) Say("FAULT: the run has ended early");
        if (_failedMinutes.Count > 0) Say($"FAULT: these minutes have failed: {string.Join(", ", _failedMinutes)}");
        var hasPassed = isLevel && _failedMinutes.Count == 0;
        var result = hasPassed ? "passed" : "FAILED";
        Say($"{result} after {length.TotalMinutes:0.0} minutes; logs, samples and chart: {folder}");
        return hasPassed;
    }

    private bool JudgeDrifts(Drift[] drifts)
    {
        foreach (var drift in drifts) Say($"{drift}");
        if (schedule.Minutes < Drift.MinJudgedMinutes)
            Say($"these medians are not judged, because a run of under {Drift.MinJudgedMinutes} minutes may not level off");
        var failing = Drift.Failing(drifts, schedule.Minutes);
        foreach (var drift in failing) Say($"FAULT: not within {Drift.Tolerance:0%}: {drift}");
        return failing.Length == 0;
    }

    private string KindOf(int minute) => schedule.EventOf(minute)?.ToString().ToLowerInvariant() ?? "calm";

    // .ci/soak repeats the lines with this prefix.
    private static void Say(string text) => Console.WriteLine($"endurance: {text}");
}
