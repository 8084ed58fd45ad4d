using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Counts the large puts and gets of Akka.Remote clients against the node's <see cref="InFlightBudget"/>. A client's gets
/// wait while it is behind in reading, or while the budget has no room for their responses.
/// </summary>
/// <param name="maxWaiting">Gets that may wait, per client.</param>
internal sealed class ClientMemory(InFlightBudget budget, ClientAccounts accounts, int maxWaiting) : IDisposable
{
    // Smaller values are bounded well enough by dynamo.limits.in-flight.
    private const int LargeBytes = NodeSizing.UncountedValueBytes;
    private const long MaxBytesPerClient = 16 << 20;
    private static readonly TimeSpan PurgeInterval = TimeSpan.FromSeconds(1);

    // Only clients that read large values, or are behind, have a lane.
    private readonly Dictionary<IActorRef, Lane> _lanes = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<ClientCall, Holding> _inFlight = new(ReferenceEqualityComparer.Instance);
    private readonly List<Holding> _replied = [];
    private TimeSpan _purgedAt;

    public int WaitingCount { get; private set; }

    public IEnumerable<ClientCall> Waiting => _lanes.Values.SelectMany(lane => lane.Waiting.Select(get => get.Call));

    private long BytesPerClient => Math.Min(budget.Limit / 8, MaxBytesPerClient);

    /// <summary>The value has arrived, so it is never refused: the transport pauses further large frames.</summary>
    public void Count(ClientCall call, PutRequest put)
    {
        if (put.Value.Length <= LargeBytes || ClientBacklog.Of(call.Client) is null) return;
        (_inFlight[call] = new Holding(budget.Open(), null)).Lease.Add(put.Value.Length);
    }

    public bool MustWait(ClientCall get) =>
        accounts.Has(get.Client) || ClientBacklog.Of(get.Client) > BytesPerClient;

    /// <returns>False: too many gets of this client wait already.</returns>
    public bool TryEnqueue(ClientCall get)
    {
        var lane = LaneOf(get.Client);
        if (lane.Account.Waiting >= maxWaiting) return false;
        Enqueue(lane, get, knownBytes: 0);
        return true;
    }

    /// <returns>A get that has its memory, or whose deadline has passed.</returns>
    public ClientCall? TakeNext(TimeSpan now)
    {
        if (now - _purgedAt >= PurgeInterval) Purge(now);
        if (WaitingCount == 0) return null;
        foreach (var (client, lane) in _lanes)
        {
            if (!lane.Waiting.TryPeek(out var next)) continue;
            var bytes = Math.Max(next.KnownBytes, lane.Account.MeanBytes);
            if (now < next.Call.Deadline && !IsReserved(client, lane, bytes)) continue;
            if (lane.Reserving is var (lease, _)) Hold(next.Call, new Holding(lease, lane));
            lane.Reserving = null;
            WaitingCount--;
            lane.Account.AddWaiting(-1);
            return lane.Waiting.Dequeue().Call;
        }
        return null;
    }

    /// <summary>Call with each reply. Its bytes count until <see cref="Flushed"/>.</summary>
    /// <returns>False: there is no room for the reply. Drop it: the get waits for room and runs again.</returns>
    public bool TrySettle(ClientCall call, ClientReply reply, int bytes)
    {
        Holding? held = null;
        if (_inFlight.Count > 0) _inFlight.Remove(call, out held);
        if (reply is GetReply or QueryReply or GetPageReply or EncodedReply && (held is not null || bytes > LargeBytes)
            && ClientBacklog.Of(call.Client) is { } backlog)
        {
            held ??= new Holding(budget.Open(), LaneOf(call.Client));
            var account = held.Lane!.Account;
            var mean = account.MeanBytes;
            account.MeanBytes = mean == 0 ? bytes : mean + ((bytes - mean) / 8);
            var extra = bytes - held.Lease.Bytes;
            if (extra > 0 && (backlog + account.Bytes + extra > 2 * BytesPerClient || !held.Lease.TryAdmit(extra)))
            {
                held.Dispose();
                Enqueue(LaneOf(call.Client), call, bytes);
                return false;
            }
            held.Recount();
        }
        if (held is not null) _replied.Add(held);
        return true;
    }

    /// <summary>The replies are with their connections, which count them from here on.</summary>
    public void Flushed()
    {
        foreach (var held in _replied) held.Dispose();
        _replied.Clear();
    }

    public void Dispose()
    {
        Flushed();
        foreach (var held in _inFlight.Values) held.Dispose();
        foreach (var (client, lane) in _lanes)
        {
            lane.Reserving?.Lease.Dispose();
            lane.Account.AddWaiting(-lane.Waiting.Count);
            accounts.Close(client);
        }
        _lanes.Clear();
    }

    private Lane LaneOf(IActorRef client) =>
        _lanes.TryGetValue(client, out var lane) ? lane : _lanes[client] = new Lane(accounts.Open(client));

    private void Enqueue(Lane lane, ClientCall get, long knownBytes)
    {
        lane.Waiting.Enqueue((get, knownBytes));
        lane.Account.AddWaiting(1);
        WaitingCount++;
    }

    private void Hold(ClientCall call, Holding held)
    {
        held.Recount();
        _inFlight[call] = held;
    }

    // The coordinator polls at each flush, so nothing awaits the task.
    private bool IsReserved(IActorRef client, Lane lane, long bytes)
    {
        if (lane.Reserving is null)
        {
            if ((ClientBacklog.Of(client) ?? 0) + lane.Account.Bytes > BytesPerClient) return false;
            var lease = budget.Open();
            lane.Reserving = (lease, lease.ReserveAsync(bytes, TimeSpan.MaxValue).AsTask());
        }
        return lane.Reserving.Value.Granted.IsCompleted;
    }

    // A duplicate put ends without a reply.
    private void Purge(TimeSpan now)
    {
        _purgedAt = now;
        foreach (var (call, held) in _inFlight)
            if (now > call.Deadline && _inFlight.Remove(call)) held.Dispose();
        foreach (var (client, lane) in _lanes)
        {
            var readsLargeValues = lane.Account.MeanBytes > LargeBytes && ClientBacklog.Of(client) is not null;
            if (lane.Waiting.Count > 0 || readsLargeValues) continue;
            _lanes.Remove(client);
            accounts.Close(client);
        }
    }

    private sealed class Lane(ClientAccounts.Account account)
    {
        public ClientAccounts.Account Account => account;

        /// <summary>With the size of a reply that was dropped, or 0.</summary>
        public Queue<(ClientCall Call, long KnownBytes)> Waiting { get; } = [];

        /// <summary>The reservation of the first waiting get.</summary>
        public (InFlightBudget.Lease Lease, Task Granted)? Reserving { get; set; }
    }

    /// <summary>A request's lease. That of a get also counts in its lane.</summary>
    private sealed class Holding(InFlightBudget.Lease lease, Lane? lane) : IDisposable
    {
        private long _counted;

        public InFlightBudget.Lease Lease => lease;

        public Lane? Lane => lane;

        public void Recount()
        {
            var bytes = lease.Bytes;
            lane?.Account.AddBytes(bytes - _counted);
            _counted = bytes;
        }

        public void Dispose()
        {
            lease.Dispose();
            Recount();
        }
    }
}
