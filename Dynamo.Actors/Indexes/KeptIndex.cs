using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Indexes;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Indexes;

/// <summary>A node's work on one generation of a declared index. Its loops run outside the keeper's turns.</summary>
internal sealed class KeptIndex : IndexHost
{
    /// <summary>While lookups wait for the end of a build, its owners' reports are gathered this often.</summary>
    public static readonly TimeSpan BuildInterval = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan CountInterval = TimeSpan.FromSeconds(4);

    // A follower that was paused or cut off may write entries of a retired generation at any later time.
    private static readonly TimeSpan[] RetirePauses =
        [TimeSpan.FromSeconds(3), TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(15), TimeSpan.FromHours(6)];

    private readonly CancellationTokenSource _stop = new();
    private readonly DynamoClient _client;
    private readonly BackgroundPace _pace;
    private readonly ILoggingAdapter _log;
    private readonly FieldDefinition _definition;
    private readonly CursorKeeper _cursor;
    private readonly Standby _forSlices = new(), _forCursor = new();
    private readonly Dictionary<NodeId, long> _untrackedBy = [];
    private volatile Review _review = new(KeepsCursor: false, [], Untracked: 0);
    private volatile string _cursorFailure = "";
    private volatile int _unreadable;
    private long _memoryBytes;
    private long? _countedChanges;
    private TimeSpan _logsRetryAt, _logsValueAt, _retiresAt;
    private int _retireSweeps;

    /// <param name="feedOf">See <see cref="OwnedSlices"/>.</param>
    /// <param name="setBuilt">See <see cref="CursorKeeper"/>.</param>
    public KeptIndex(
        DynamoClient client, IndexGeneration generation, IndexDuties duties, BackgroundPace pace, ILoggingAdapter log,
        Func<SliceSet, SharedFeed> feedOf, Action<Register, string> setBuilt)
    {
        (_client, _pace, _log, _definition, Duties) = (client, pace, log, new(generation), duties);
        IsDeclared = generation.Declaration is not null;
        _retiresAt = client.Now + PauseBeforeRetiring(pass: 0);
        _cursor = new(client, _definition, setBuilt);
        Slices = new(client, _definition, this, feedOf, _stop.Token);
    }

    public IndexGeneration Generation => _definition.Generation;

    /// <summary>False: the index is dropped, and only its entries are left to delete.</summary>
    public bool IsDeclared { get; }

    public IndexDuties Duties { get; private set; }

    public OwnedSlices Slices { get; }

    public override long MemoryBytes => Math.Min(base.MemoryBytes, Volatile.Read(ref _memoryBytes));

    public override double Share => _pace.Now.MoveShare;

    /// <summary>The node gathers the reports of a build.</summary>
    public bool AwaitsBuild => IsDeclared && Duties.IsKeeper && Position is not { IsComplete: true };

    private IndexCheckpoint? Position => _cursor.Position;

    /// <summary>The pause before a pass that deletes entries which are no longer used.</summary>
    public static TimeSpan PauseBeforeRetiring(int pass) => RetirePauses[Math.Min(pass, RetirePauses.Length - 1)];

    public void Assign(IndexDuties duties, long memoryBytes)
    {
        Duties = duties;
        Volatile.Write(ref _memoryBytes, memoryBytes);
    }

    /// <summary>Takes over from silent or failing peers, and gives back. Call in the keeper's turns.</summary>
    /// <returns>Ends with the work that this call has begun, if any.</returns>
    public Task Use(PeerReports peers)
    {
        var (duties, now) = (Duties, _client.Now);
        var failing = _forSlices.Review(
            duties.Backed.Select(of => (of.Owner, ServedAt(of.Owner, report => report.Failure == "" && report.Slices.Includes(of.Slices)))),
            now);
        var slices = duties.Backed.Where(of => failing.Contains(of.Owner)).Aggregate(duties.Owned, (all, of) => all.Union(of.Slices));
        var following = Slices.Assign(slices);

        NodeId[] ahead = duties is { IsKeeper: true, IsFirstKeeper: false } ? [duties.Keepers[0]] : [];
        var replaced = _forCursor.Review(ahead.Select(first => (first, ServedAt(first, report => report.KeepsCursor))), now);
        var keepsCursor = duties.IsFirstKeeper || replaced.Count > 0;
        (NodeId Node, SliceReport Report)[] owners =
        [
            (duties.Self, OwnReport()),
            .. from peer in duties.Peers let heard = peers.Of(peer, Generation, now) where heard is not null select (peer, heard.Value.Report),
        ];
        _review = new(keepsCursor, [.. owners.Select(of => of.Report)], _review.Untracked + owners.Sum(NewlyUntracked));
        return UntilStoppedAsync(following);

        TimeSpan? ServedAt(NodeId peer, Func<SliceReport, bool> serves) =>
            peers.Of(peer, Generation, now) is var (report, at) && serves(report) ? at : null;
    }

    public SliceReport OwnReport()
    {
        var progress = Slices.Progress;
        return new(
            Generation.Bucket, Generation.Name, Generation.Label, progress?.Slices ?? Slices.Slices, progress?.Position,
            Slices.Writer.Changes, Slices.Writer.Untracked, _review.KeepsCursor && _cursorFailure == "", Slices.Failure);
    }

    /// <summary>Of the whole index.</summary>
    public FollowerReport Report()
    {
        var (review, at, nowMs) = (_review, Position, _client.WallMs);
        var failure = review.Owners.Select(owner => owner.Failure).Append(_cursorFailure).FirstOrDefault(text => text != "") ?? "";
        var state = at?.StateAt(nowMs) ?? (failure == "" ? IndexState.Building : IndexState.Behind);
        if (failure == "" && state == IndexState.Behind && _cursor.LacksOwner) failure = "no node follows some of its slices";
        return new(
            Generation.Bucket, Generation.Name, Generation.Register.Version, state, at?.KeysRead ?? 0, at?.LagMs(nowMs),
            _unreadable, failure);
    }

    public Task RunAsync()
    {
        IndexSweeper current = new(_client, _definition, this, _stop.Token);
        IndexSweeper retired = new(_client, _definition, this, _stop.Token);
        Func<Task>[] steps = !IsDeclared ? []
            : [KeepCursorAsync, () => current.SweepIfDueAsync(() => (_review.KeepsCursor ? Position : null, _review.Untracked)), CountAsync];
        return UntilStoppedAsync(IndexLoops.RunAsync(_client, this, _stop, [.. steps, () => RetireAsync(retired)]));
    }

    public void Stop() => _stop.Cancel();

    public override void Retries(string reason)
    {
        if (IsDue(ref _logsRetryAt)) _log.Warning("index {0} retries: {1}", _definition, reason);
    }

    public override void CannotResume(string reason) =>
        _log.Warning("index {0} reads its bucket again: {1}", _definition, reason);

    public override void CannotRead(DynamoKey key, string reason)
    {
        if (IsDue(ref _logsValueAt))
            _log.Warning(
                "index {0} cannot read a value: {1}; 'dynamo find INDEX --bucket BUCKET --unreadable' lists the keys",
                _definition, reason);
    }

    public static async Task UntilStoppedAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The work has moved to another node, or this node stops.
        }
    }

    private bool IsDue(ref TimeSpan at)
    {
        if (_client.Now < at || _stop.IsCancellationRequested) return false;
        at = _client.Now + LogInterval;
        return true;
    }

    // An owner's count starts again with its process.
    private long NewlyUntracked((NodeId Node, SliceReport Report) owner)
    {
        var known = _untrackedBy.GetValueOrDefault(owner.Node);
        _untrackedBy[owner.Node] = owner.Report.Untracked;
        return Math.Max(0, owner.Report.Untracked - known);
    }

    private async Task KeepCursorAsync()
    {
        while (Duties.IsKeeper)
        {
            try
            {
                await _cursor.StepAsync(_review.Owners, _review.KeepsCursor, _stop.Token);
                _cursorFailure = "";
            }
            catch (DynamoConditionException)
            {
                // The other keeper, or a client's catch-up, has saved a checkpoint at the same time.
            }
            catch (DynamoException e)
            {
                _cursorFailure = e.Message;
                throw;
            }
            if (!AwaitsBuild) return;
            await _client.PauseAsync(BuildInterval / 2, _stop.Token);
        }
    }

    private async Task CountAsync()
    {
        var changes = _review.Owners.Sum(owner => owner.Changes);
        if (!_review.KeepsCursor)
        {
            (_countedChanges, _unreadable) = (null, 0);
            return;
        }
        if (changes == _countedChanges || Position is not { IsComplete: true }) return;
        try
        {
            var query = IndexQuery.Unreadable with { Limit = IndexInfo.MaxUnreadable, AllowStale = true };
            _unreadable = await _client.DeclaredIndex(Generation.Bucket, Generation.Name)
                .FindAsync(query, _stop.Token)
                .CountAsync(_stop.Token);
            _countedChanges = changes;
        }
        catch (DynamoException)
        {
            // The next attempt follows the pause.
        }
        // Counting reads each value, so a high count is repeated less often.
        await _client.PauseAsync(CountInterval * (1 + (_unreadable / 100)), _stop.Token);
    }

    private async Task RetireAsync(IndexSweeper sweeper)
    {
        if (!Duties.IsFirstKeeper || _client.Now < _retiresAt) return;
        await sweeper.DropRetiredAsync(Generation);
        _retiresAt = _client.Now + PauseBeforeRetiring(++_retireSweeps);
    }

    /// <param name="Owners">The reports of this node and its peers.</param>
    /// <param name="Untracked">Of all owners; it only rises.</param>
    private sealed record Review(bool KeepsCursor, SliceReport[] Owners, long Untracked);
}
