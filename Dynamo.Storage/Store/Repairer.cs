using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>Queues the steps of a <see cref="RangeRewrite"/> one at a time, so that writes take turns with them.</summary>
internal sealed class Repairer(IBackend backend, CommitQueue queue, Action<string> log)
{
    private RangeRewrite? _rewrite;
    private CommitJob? _step;

    /// <summary>Call on the writer, between commits.</summary>
    public void Advance()
    {
        if (_step is { Task.IsCompleted: false } || backend.RangeToRewrite is not { } range) return;
        if (!ReferenceEquals(_rewrite?.Range, range)) (_rewrite, _step) = (new RangeRewrite(backend, range, log), null);
        if (_step?.Failure is { } failure)
        {
            backend.EndRewrite(range, failure as StoreException ?? new StoreException(failure.Message, failure));
        }
        else if (_rewrite.IsDone)
        {
            log($"{_rewrite.LostRecords} records of {range.File} were dropped; their other replicas refill them");
            backend.EndRewrite(range, failure: null);
        }
        else
        {
            queue.Add(_step = new CommitJob([]) { Exclusive = _rewrite.Step });
        }
    }
}
