using Dynamo.Core.Ring;

namespace Dynamo.Core.Links;

internal enum ProofStage
{
    Idle,

    /// <summary>The journals catch up, and members put their hints on the primaries.</summary>
    Gathering,

    /// <summary>A pass over the partitions that the current proof lacks.</summary>
    Proving,

    /// <summary>A routine pass that sends what it can, and proves nothing.</summary>
    Repairing,
}

/// <summary>The end of a pass over partitions.</summary>
internal enum PassResult
{
    Done,
    Failed,

    /// <summary>The peer has refused records, so another pass would send them in vain.</summary>
    Refused,
}

/// <summary>
/// Decides when a node compares its partitions with another data centre: a routine pass now and then, and a proof whenever
/// the recovery point needs one. The first proof is the seeding.
/// </summary>
/// <param name="interval">Of heartbeats. It exceeds the error with which members convert each other's times.</param>
/// <param name="timeout">The longest pause after a failed proof.</param>
/// <param name="routine">The interval of routine passes, and the longest pause after refused records.</param>
internal sealed class ProofSchedule(TimeSpan interval, TimeSpan timeout, TimeSpan routine, TimeSpan openedAt)
{
    private readonly TimeSpan _interval = interval;
    private readonly TimeSpan _timeout = timeout;
    private TimeSpan _routineAt = openedAt + timeout;
    private TimeSpan _retryAt = openedAt;
    private TimeSpan _backoff = interval;
    private TimeSpan? _due;
    private bool _isWanted;
    private bool _isRoutine;

    public ProofStage Stage { get; private set; }

    /// <summary>When the current round began, or the earlier gathering that it continues.</summary>
    public TimeSpan Start { get; set; }

    /// <summary>The earliest start of the proof that the recovery point needs now; null: this round is a routine one.</summary>
    public TimeSpan? WantedFrom { get; private set; }

    public Proof? Proof { get; private set; }

    /// <summary>The partitions that the current proof lacks.</summary>
    public IEnumerable<int> Unproven(IEnumerable<int> partitions) =>
        partitions.Where(p => !(Proof is { } proof && !(proof.Start < _due) && proof.Partitions.Contains(p)));

    /// <param name="partitions">Those that this node compares.</param>
    /// <param name="canProve">No member that is down holds a proof up.</param>
    public ProofStage Tick(TimeSpan now, TimeSpan? needsProofAfter, IEnumerable<int> partitions, bool canProve)
    {
        Expect(ProofStage.Idle);
        (Start, _due, _isRoutine) = (now, needsProofAfter + _interval, now >= _routineAt);
        _isWanted = now >= _due && now >= _retryAt && canProve && Unproven(partitions).Any();
        WantedFrom = _isWanted ? _due : null;
        return Stage = _isWanted || _isRoutine ? ProofStage.Gathering : ProofStage.Idle;
    }

    /// <param name="isGathered">Every write from before <see cref="Start"/> is on a primary that is up.</param>
    /// <param name="isCarried">The journals of all members advance the recovery point.</param>
    public ProofStage Gathered(bool isGathered, RecoveryPoint? point, bool isCarried)
    {
        Expect(ProofStage.Gathering);
        var isStalled = !isCarried || !(point?.At > Start - routine);
        if (!isGathered || !(_isWanted || isStalled)) return Stage = _isRoutine ? ProofStage.Repairing : ProofStage.Idle;
        if (!(_isWanted && Proof?.Start >= _due)) (Proof, _due) = (new Proof(Start, PartitionSet.Empty), null);
        return Stage = ProofStage.Proving;
    }

    public void Proved(int partition)
    {
        Expect(ProofStage.Proving);
        Proof = Proof!.Value with { Partitions = Proof.Value.Partitions.Add(partition) };
    }

    public ProofStage Passed(PassResult result, TimeSpan now)
    {
        if (Stage == ProofStage.Proving)
        {
            var max = result == PassResult.Refused && routine > _timeout ? routine : _timeout;
            var next = _backoff * (result == PassResult.Refused ? 4 : 2);
            _backoff = result == PassResult.Done ? _interval : next < max ? next : max;
            _retryAt = now + _backoff;
            // A routine pass needs fewer nodes than a proof, but would be refused as well.
            if (result == PassResult.Failed) return Stage = _isRoutine ? ProofStage.Repairing : ProofStage.Idle;
        }
        else
        {
            Expect(ProofStage.Repairing);
        }
        if (Stage == ProofStage.Repairing || result == PassResult.Done || _isRoutine) _routineAt = now + routine;
        return Stage = ProofStage.Idle;
    }

    private void Expect(ProofStage stage)
    {
        if (Stage != stage) throw new InvalidOperationException($"a comparison is {Stage}, and not {stage}");
    }
}
