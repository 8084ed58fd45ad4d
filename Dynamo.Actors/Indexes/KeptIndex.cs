using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Indexes;
using Dynamo.Core.Indexes;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Indexes;

/// <summary>A node's work on one generation of a declared index. It runs outside the keeper's turns.</summary>
internal sealed class KeptIndex : IndexHost
{
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan StandbyPatience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CountInterval = TimeSpan.FromSeconds(4);

    // A follower that was paused or cut off may write entries of a retired generation at any later time.
    private static readonly TimeSpan[] RetirePauses =
        [TimeSpan.FromSeconds(3), TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(15), TimeSpan.FromHours(6)];

    private readonly CancellationTokenSource _stop = new();
    private readonly DynamoClient _client;
    private readonly BackgroundPace _pace;
    private readonly ILoggingAdapter _log;
    private readonly FieldDefinition _definition;
    private readonly IndexFollower _follower;
    private readonly SharedFeed _feed;
    private volatile FollowerReport? _ofFirst;
    private volatile bool _isActive;
    private TimeSpan _firstProgressedAt;
    private volatile string _failure = "";
    private volatile bool _isCountDue = true;
    private volatile int _unreadable;
    private long _memoryBytes;
    private TimeSpan _logsRetryAt, _logsValueAt, _retiresAt;
    private int _retireSweeps;

    public KeptIndex(DynamoClient client, IndexGeneration generation, SharedFeed feed, BackgroundPace pace, ILoggingAdapter log)
    {
        (_client, _pace, _log, _definition, _retiresAt) =
            (client, pace, log, new(generation), client.Now + RetirePauses[0]);
        _follower = new(client, _definition, this);
        _feed = feed;
    }

    public IndexGeneration Generation => _definition.Generation;

    public override long MemoryBytes => Math.Min(base.MemoryBytes, Volatile.Read(ref _memoryBytes));

    public override double Share => _pace.Now.MoveShare;

    public override SharedFeed SharedFeed => _feed;

    /// <summary>The node that this one stands by for; null: this node is the first follower.</summary>
    public NodeId? First { get; private set; }

    public void Assign(NodeId? first, long memoryBytes)
    {
        if (first != First) _firstProgressedAt = _client.Now;
        First = first;
        Volatile.Write(ref _memoryBytes, memoryBytes);
        Review();
    }

    /// <summary>Takes the report of <see cref="First"/>.</summary>
    public void Heard(FollowersReport first)
    {
        _ofFirst = first.Followers.FirstOrDefault(of =>
            (of.Bucket, of.Name, of.Version) == (Generation.Bucket, Generation.Name, Generation.Register.Version));
        if (_ofFirst is { Failure: "" }) _firstProgressedAt = _client.Now;
    }

    /// <summary>A standby follows only while the first follower is silent or failing.</summary>
    public void Review() => _isActive = First is null || _client.Now - _firstProgressedAt >= StandbyPatience;

    public FollowerReport Report()
    {
        if (!_isActive && _ofFirst is { } first) return first;
        var (at, nowMs, failure) = (_follower.Position, _client.WallMs, _failure);
        var state = at?.StateAt(nowMs) ?? (failure == "" ? IndexState.Building : IndexState.Behind);
        return new(
            Generation.Bucket, Generation.Name, Generation.Register.Version, state, at?.KeysRead ?? 0, at?.LagMs(nowMs),
            _unreadable, failure);
    }

    public async Task RunAsync()
    {
        IndexSweeper current = new(_client, _definition, this, _stop.Token);
        IndexSweeper retired = new(_client, _definition, this, _stop.Token);
        Func<Task>[] steps = Generation.Declaration is null
            ? [] : [FollowAsync, () => current.SweepIfDueAsync(() => (_isActive ? _follower.Position : null, _follower.Writer.Untracked)), CountAsync];
        try
        {
            await IndexLoops.RunAsync(_client, this, _stop, [.. steps, () => RetireAsync(retired)]);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The index has moved to another node, or this node stops.
        }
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
                "index {0} cannot read a value: {1}; 'dynamo find --unreadable' lists the keys", _definition, reason);
    }

    private bool IsDue(ref TimeSpan at)
    {
        if (_client.Now < at || _stop.IsCancellationRequested) return false;
        at = _client.Now + LogInterval;
        return true;
    }

    private async Task FollowAsync()
    {
        using var following = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        try
        {
            if (_isActive) await _follower.FollowAsync(Applied, following.Token);
        }
        catch (OperationCanceledException) when (!_stop.IsCancellationRequested)
        {
            // The first follower makes progress again.
        }
        catch (DynamoException e)
        {
            // The follower resumes at a checkpoint, and so may skip changes that the other one has indexed.
            (_failure, _isCountDue) = (e.Message, true);
            throw;
        }

        void Applied(FeedPage page)
        {
            _failure = "";
            if (!_isActive) following.CancelInline();
            if (page.Changes.Count > 0) _isCountDue = true;
        }
    }

    private async Task CountAsync()
    {
        if (!_isActive || !_isCountDue || _follower.Position is not { IsComplete: true }) return;
        _isCountDue = false;
        try
        {
            _unreadable = await _client.DeclaredIndex(Generation.Bucket, Generation.Name)
                .FindAsync(IndexQuery.Unreadable with { Limit = IndexInfo.MaxUnreadable }, _stop.Token)
                .CountAsync(_stop.Token);
        }
        catch (DynamoException)
        {
            _isCountDue = true;
        }
        // Counting reads each value, so a high count is repeated less often.
        await _client.PauseAsync(CountInterval * (1 + (_unreadable / 100)), _stop.Token);
    }

    private async Task RetireAsync(IndexSweeper sweeper)
    {
        if (First is not null || _client.Now < _retiresAt) return;
        await sweeper.DropRetiredAsync(Generation);
        _retiresAt = _client.Now + RetirePauses[Math.Min(++_retireSweeps, RetirePauses.Length - 1)];
    }
}
