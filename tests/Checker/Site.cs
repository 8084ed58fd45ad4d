using Dynamo.Core.Buckets;

namespace Dynamo.Tests.Checker;

/// <summary>A data centre of a run, and the reports that other sites' writes have reached it.</summary>
/// <param name="buckets">The options at the start.</param>
/// <param name="nodes">See <see cref="History.Nodes"/>.</param>
public sealed class Site(string name, IReadOnlyDictionary<string, BucketOptions> buckets, int nodes)
{
    private readonly List<(Rule Rule, Func<Operation, bool> Covers, double ReportedAt)> _arrivals = [];

    public IReadOnlyDictionary<string, BucketOptions> Buckets => buckets;

    public int Nodes => nodes;

    /// <inheritdoc cref="History.Founders"/>
    public int Founders { get; init; } = int.MaxValue;

    /// <summary>Destroyed or unlinked: the other sites owe only the writes that were reported there.</summary>
    public bool IsLost { get; set; }

    /// <summary>The store has said that some writes are here.</summary>
    public void Arrived(Rule rule, double reportedAt, Func<Operation, bool> covers) =>
        _arrivals.Add((rule, covers, reportedAt));

    /// <summary>The first promise that put another site's write here by a time; null: none.</summary>
    public Rule? PromiseOf(Operation write, double at) =>
        _arrivals.Where(arrival => arrival.ReportedAt <= at && arrival.Covers(write)).Select(a => (Rule?)a.Rule)
            .FirstOrDefault();

    public override string ToString() => name;
}
