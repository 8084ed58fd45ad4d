namespace Dynamo.Client.Proxy;

/// <summary>The waiting calls and the load shedding of one party, such as an HTTP token.</summary>
internal sealed class CallLane(Random random, string? awaited)
{
    /// <summary>
    /// The nodes that these calls cannot go around, or null. A party has a lane for each set of such nodes, so that its
    /// other calls can overtake these.
    /// </summary>
    public string? Awaited => awaited;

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
