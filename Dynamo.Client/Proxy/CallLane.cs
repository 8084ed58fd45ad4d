namespace Dynamo.Client.Proxy;

/// <summary>The waiting calls and the load shedding of one party, such as an HTTP token.</summary>
internal sealed class CallLane(Random random, bool waitsForSlowNode)
{
    /// <summary>A party has a second lane for such calls, so that its others can overtake them.</summary>
    public bool WaitsForSlowNode => waitsForSlowNode;

    public Queue<Call> Waiting { get; } = [];

    /// <summary>
    /// These go first, or an overloaded client would serve only the reads of read-modify-writes. Each follows a get from
    /// the other queue, so they cannot starve it.
    /// </summary>
    public Queue<Call> FollowUps { get; } = [];

    public LoadShedding Shedding { get; } = new(random);

    public TimeSpan UsedAt { get; set; }

    public Queue<Call> Next => FollowUps.Count > 0 ? FollowUps : Waiting;
}
