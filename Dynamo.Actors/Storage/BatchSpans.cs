using System.Diagnostics;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>The spans of a batch's traced writes, from their arrival until the store has answered.</summary>
internal sealed class BatchSpans
{
    private readonly List<Activity> _spans = [];

    private BatchSpans()
    {
    }

    /// <returns>Null, as for most batches: none of the writes is traced.</returns>
    public static BatchSpans? Begin(WriteBatch batch, NodeId self)
    {
        BatchSpans? all = null;
        foreach (var item in batch.Items) Add(ref all, item.Trace, "write", self);
        return all;
    }

    /// <inheritdoc cref="Begin(WriteBatch, NodeId)"/>
    public static BatchSpans? Begin(MintBatch batch, NodeId self)
    {
        BatchSpans? all = null;
        foreach (var item in batch.Items) Add(ref all, item.Trace, "mint", self);
        return all;
    }

    public void End(Exception? failure)
    {
        foreach (var span in _spans) TraceParent.End(span, failure?.GetType().Name);
    }

    private static void Add(ref BatchSpans? all, TraceParent? trace, string what, NodeId self)
    {
        if (NodeTraces.Apply(trace, what, self) is { } span) (all ??= new BatchSpans())._spans.Add(span);
    }
}
