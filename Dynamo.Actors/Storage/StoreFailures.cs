using Akka.Event;
using Dynamo.Core.Storage;

namespace Dynamo.Actors.Storage;

/// <summary>
/// Writes that the node's store refuses: logged when that begins, once a minute while it lasts, and when it ends, since a full disk must not be filled with log
/// lines about it. The node keeps it; the actors that write report to the node (<see cref="StoreReports"/>).
/// </summary>
internal sealed class StoreFailures(ILoggingAdapter log)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);
    private TimeSpan _silentUntil;
    private long _unlogged;
    private bool _isLogged;

    public void Note(StoreDone done, TimeSpan now)
    {
        if (done.Failure is { } failure) Failed(failure, done, now);
        else if (_isLogged) Succeeded();
    }

    private void Failed(Exception failure, StoreDone done, TimeSpan now)
    {
        _unlogged += done.Mutations.Length;
        if (now < _silentUntil) return;
        log.Error(failure is StoreException ? null : failure, "{0} writes were not stored: {1}", _unlogged, failure.Message);
        (_unlogged, _silentUntil, _isLogged) = (0, now + Pause, true);
    }

    private void Succeeded()
    {
        log.Info("writes are stored again; {0} more were not", _unlogged);
        (_unlogged, _isLogged) = (0, false);
    }
}
