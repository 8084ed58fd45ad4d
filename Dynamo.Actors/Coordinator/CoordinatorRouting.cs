using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>Chooses among a node's coordinators, by the requests that wait in their mailboxes. Thread-safe.</summary>
/// <param name="coordinators">Their number.</param>
/// <param name="putCoordinators">So many of the first ones take puts.</param>
/// <param name="maxInFlight">The node's limit, which a backlog must stay well below.</param>
internal sealed class CoordinatorRouting(int coordinators, int putCoordinators, int maxInFlight)
{
    // About half a millisecond of a coordinator's work.
    private const int UsualMaxBacklog = 128;

    private readonly int[] _backlogs = new int[coordinators];
    private readonly int _maxBacklog = Math.Clamp(maxInFlight / 8, 1, UsualMaxBacklog);

    public int PutCoordinators => putCoordinators;

    /// <summary>
    /// All puts of a key must meet at one coordinator, which detects duplicates. The token's low bits spread the items of a
    /// collection, and do not correlate with the partitions that a node leads.
    /// </summary>
    public int ForPut(Token token) => (int)((uint)token.Value % (uint)putCoordinators);

    /// <summary>The first coordinator that is not behind, or else the one with the shortest backlog.</summary>
    public int ForReads()
    {
        var (best, shortest) = (0, int.MaxValue);
        for (var i = 0; i < _backlogs.Length; i++)
        {
            var backlog = Volatile.Read(ref _backlogs[i]);
            if (backlog < _maxBacklog) return i;
            if (backlog < shortest) (best, shortest) = (i, backlog);
        }
        return best;
    }

    public void Sent(int coordinator, ClientBatch batch) => Count(coordinator, batch, sign: 1);

    public void Received(int coordinator, ClientBatch batch) => Count(coordinator, batch, sign: -1);

    // Not all batches pass the router: a single coordinator has none, and a coordinator may relay a put to itself.
    private void Count(int coordinator, ClientBatch batch, int sign)
    {
        if (coordinators == 1 || batch.Requests is [PutRequest { IsForwarded: true }]) return;
        Interlocked.Add(ref _backlogs[coordinator], sign * batch.Requests.Length);
    }
}
