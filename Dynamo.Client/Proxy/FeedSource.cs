using System.Collections.Immutable;
using Dynamo.Core.Feeds;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>A consumer's state of one member. It has an open poll, a page to read, or both, or its next poll is due.</summary>
internal sealed class FeedSource(NodeId id)
{
    // More refusals within one page mean that the member is in trouble, and not single keys.
    private const int MaxDeferred = 8;
    private const int MaxBackoff = 8;

    private ImmutableArray<FeedRow> _deferred = [];

    public NodeId Id => id;

    /// <summary>Where the next poll continues, while deferred rows hold the cursor back; null: at the cursor.</summary>
    public FeedPosition? Ahead { get; private set; }

    /// <summary>Rises with each read that times out. The next reads are smaller, and may take longer.</summary>
    public int Backoff { get; set => field = Math.Clamp(value, 0, MaxBackoff); }

    public Task<IWireMessage?>? Poll { get; set; }

    /// <summary>The response to the last poll, until its rows are read.</summary>
    public FeedReport? Report { get; private set; }

    /// <summary>The rows of that response that may still be news.</summary>
    public ImmutableArray<FeedRow> Unread { get; set; } = [];

    /// <summary>The <see cref="FeedProgress.Round"/> in which the poll was sent.</summary>
    public int PollRound { get; set; }

    /// <summary>The round of the poll that has brought the <see cref="Report"/>.</summary>
    public int Round { get; private set; }

    /// <summary>The pages of rows that it holds or expects.</summary>
    public int HeldPages => this switch
    {
        { Report: not null } => Poll is null ? 1 : 2,
        { IsIdle: false, Failure: null } => 1,
        _ => 0,
    };

    public TimeSpan PolledAt { get; set; }

    public TimeSpan ServedAt { get; set; }

    /// <summary>A page was read to its end, or a request has failed.</summary>
    public bool WasHeard { get; private set; }

    /// <summary>The last page has reached the end of the index, or has made no progress.</summary>
    public bool IsIdle { get; set; }

    /// <summary>Some page has left the member idle.</summary>
    public bool HasEnded { get; set; }

    public bool IsBuilt { get; set; }

    public bool HasOlderFeed { get; set; }

    /// <summary>The reason of the last request's refusal; empty: no response came; null: it succeeded.</summary>
    public string? Failure { get; private set; }

    /// <summary>The deferred rows are tried again after those of the page.</summary>
    public void BeginPage(FeedReport report)
    {
        var rows = report.Page.Rows;
        Round = PollRound;
        (Report, Unread, _deferred) = (report, rows.AddRange(_deferred.Where(old => rows.All(row => row.Key != old.Key))), []);
    }

    /// <summary>Skips a key whose read was refused, so that the keys behind it are delivered.</summary>
    /// <returns>False: too many keys are skipped already.</returns>
    public bool TryDefer(StorageKey key, string refusal)
    {
        if (_deferred.Length >= MaxDeferred) return false;
        _deferred = _deferred.AddRange(Unread.Where(row => row.Key == key));
        (Unread, Failure) = (Unread.RemoveAll(row => row.Key == key), refusal);
        return true;
    }

    /// <summary>Makes the next poll due.</summary>
    /// <returns>False: rows are deferred, so the cursor must not pass the page.</returns>
    public bool TryEndPage()
    {
        Ahead = _deferred.IsEmpty ? null : Report!.Page.To;
        (Report, WasHeard, Failure) = (null, true, _deferred.IsEmpty ? null : Failure);
        return _deferred.IsEmpty;
    }

    /// <summary>Makes a poll from the cursor due.</summary>
    public void Fail(string failure)
    {
        (Poll, Report, Unread, _deferred, Ahead) = (null, null, [], [], null);
        (WasHeard, IsIdle, Failure) = (true, false, failure);
    }
}
