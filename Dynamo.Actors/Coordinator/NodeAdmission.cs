using System.Runtime.InteropServices;
using Dynamo.Actors.Settings;
using Dynamo.Core.Requests;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// A node's concurrency limit, the buckets' shares of it, and the turns of large puts. All coordinators share them, so a
/// request is judged the same whichever coordinator gets it. Thread-safe.
/// </summary>
internal sealed class NodeAdmission
{
    // Lower bound of the adaptive concurrency limit.
    private const int MinInFlight = 16;

    private readonly Lock _gate = new();
    private readonly Capacity _capacity;
    private readonly LargePuts _largePuts;

    // The limit applies to each pool. Otherwise an index, which writes hundreds of entries at once, would displace clients.
    private readonly FairShares<ulong> _requests = new(), _upkeep = new();

    public NodeAdmission(DynamoSettings settings)
    {
        var max = settings.Limits.InFlight;
        _capacity = new Capacity(Math.Min(MinInFlight, max), max, max, settings.Request.ReplicaTimeout);
        _largePuts = new LargePuts(NodeSizing.Of(settings).LargePutBytes);
    }

    public int Limit
    {
        get
        {
            lock (_gate) return _capacity.Limit;
        }
    }

    /// <summary>The requests that count against the same limit as those of the party.</summary>
    public int InFlightBeside(Party party)
    {
        lock (_gate) return PoolOf(party).Total;
    }

    public bool Admits(Party party)
    {
        lock (_gate) return PoolOf(party).Admits(party.Bucket, _capacity.Limit);
    }

    public bool MayBeginLarge(ClientCall call, TimeSpan now)
    {
        var bytes = ((PutRequest)call.Request).Value.Length;
        lock (_gate) return _largePuts.MayBegin(bytes, LargePuts.LimitOf(call.ArrivedAt, call.Deadline), now);
    }

    /// <inheritdoc cref="Capacity.Tick"/>
    public void Tick(TimeSpan now)
    {
        lock (_gate) _capacity.Tick(now);
    }

    private FairShares<ulong> PoolOf(Party party) => party.IsUpkeep ? _upkeep : _requests;

    /// <summary>The requests of one coordinator. A coordinator that fails loses its requests, and must return their slots.</summary>
    internal sealed class Slots(NodeAdmission node)
    {
        private readonly Dictionary<Party, int> _byParty = [];
        private int _running;
        private int _largePuts;

        public int Count { get; private set; }

        /// <summary>Counts a request whose latency does not adapt the limit.</summary>
        public void Hold(ClientCall call)
        {
            lock (node._gate) Add(call.Party, call.Request.Weight);
        }

        public void EndHold(ClientCall call)
        {
            lock (node._gate) Remove(call.Party, call.Request.Weight);
        }

        public void Acquire(ClientCall call, TimeSpan now)
        {
            lock (node._gate)
            {
                Add(call.Party, call.Request.Weight);
                _running++;
                node._capacity.Began(now);
                if (call.Request is not PutRequest { IsLarge: true } put) return;
                _largePuts++;
                node._largePuts.Began(call.Client, put.Value.Length, now);
            }
        }

        /// <param name="outcome">Null: the put was relayed.</param>
        public void Release(ClientCall call, TimeSpan acquiredAt, Outcome? outcome, TimeSpan now)
        {
            var isSmall = outcome is not Outcome.Found { Merged.ValueBytes: >= LargePuts.LeastBytes };
            lock (node._gate)
            {
                Remove(call.Party, call.Request.Weight);
                _running--;
                node._capacity.Ended(acquiredAt, isAnswered: outcome is { IsRefusal: false });
                if (call.Request is PutRequest { IsLarge: true }) EndLargePut(now);
                else if (isSmall) node._largePuts.AnsweredSmall(call.Client, now);
            }
        }

        public void ReleaseAll(TimeSpan now)
        {
            lock (node._gate)
            {
                foreach (var (party, count) in _byParty.ToArray()) Remove(party, count);
                while (_largePuts > 0) EndLargePut(now);
                node._capacity.Abandon(_running);
                _running = 0;
            }
        }

        private void EndLargePut(TimeSpan now)
        {
            _largePuts--;
            node._largePuts.Ended(now);
        }

        private void Add(Party party, int weight)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(_byParty, party, out _) += weight;
            Count += weight;
            node.PoolOf(party).Began(party.Bucket, weight);
        }

        private void Remove(Party party, int weight)
        {
            if ((CollectionsMarshal.GetValueRefOrAddDefault(_byParty, party, out _) -= weight) == 0) _byParty.Remove(party);
            Count -= weight;
            node.PoolOf(party).Ended(party.Bucket, weight);
        }
    }
}
