using System.Collections.Concurrent;
using System.Diagnostics;
using Dynamo.Client;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <param name="At">When the line arrived. A fault may have changed the node's own clock.</param>
internal sealed record LogLine(double At, string Node, string Text);

/// <summary>Collects what happens in a world beside the workload's history, from any thread.</summary>
internal sealed class Logbook
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    /// <summary>Seconds since the world began.</summary>
    public double Now => _clock.Elapsed.TotalSeconds;

    public Tally Tally { get; } = new();

    public ConcurrentQueue<LogLine> NodeLog { get; } = [];

    /// <summary>Each command, fault and phase, in the order of their ends.</summary>
    public ConcurrentQueue<string> Events { get; } = [];

    public ConcurrentQueue<Failure> Failures { get; } = [];

    public ConcurrentQueue<Violation> Violations { get; } = [];

    public ConcurrentQueue<Outage> Outages { get; } = [];

    /// <summary>The parts of the world that ended early, because a command failed that their next steps needed.</summary>
    public ConcurrentQueue<string> AbortedParts { get; } = [];

    public void Note(string text) => Events.Enqueue($"{Now:0.000} s {text}");

    public Outage BeginOutage(bool failsRequests)
    {
        var outage = new Outage(Now, failsRequests);
        Outages.Enqueue(outage);
        return outage;
    }

    public bool HasOutageSince(double start) => Outages.Any(outage => outage.Overlaps(start, Now));

    public void Judge(Rule rule, bool holds, string violation)
    {
        Tally.Judges(rule);
        if (!holds) Violations.Enqueue(new(rule, $"at {Now:0.000} s, {violation}"));
    }

    /// <summary>Records a failed request that is not in the workload's history.</summary>
    public void Fail(string subject, double start, DynamoException failure)
    {
        var failureClass = failure is DynamoBadRequestException ? FailureClass.Permanent : Failure.ClassOf(failure.Message);
        Failures.Enqueue(new(subject, start, Now, failureClass, failure.Message));
    }

    /// <summary>Runs a part of the world, and records the exception that ends it.</summary>
    /// <returns>False if the part has failed.</returns>
    public async Task<bool> TryAsync(string part, Func<Task> run)
    {
        var start = Now;
        try
        {
            await run();
            return true;
        }
        catch (CommandFailedException)
        {
            AbortedParts.Enqueue(part);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException or DynamoUnavailableException)
        {
            Failures.Enqueue(new(part, start, Now, FailureClass.Stuck, e.Message));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            Failures.Enqueue(new(part, start, Now, FailureClass.Permanent, $"{e}"));
        }
        return false;
    }
}
