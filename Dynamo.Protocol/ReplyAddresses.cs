using System.Runtime.CompilerServices;
using Akka.Actor;
using Dynamo.Remoting;

namespace Dynamo.Protocol;

/// <summary>
/// Issues the paths and request numbers by which replies find their requests. Akka.NET's own <c>/temp</c> names repeat
/// in every process, so a late reply to one process would complete a request of its successor.
/// </summary>
internal sealed class ReplyAddresses
{
    private static readonly ConditionalWeakTable<ActorSystem, ReplyAddresses> BySystem = [];
    private readonly ActorPath _temp;
    private readonly Random _random;
    private readonly long _nonce;
    private long _issued;

    private ReplyAddresses(ActorSystem system, Random random)
    {
        _temp = ActorInternals.TempRoot(system);
        _random = random;
        _nonce = random.NextInt64();
    }

    public static ReplyAddresses Of(ActorSystem system) =>
        BySystem.GetValue(system, static system => new ReplyAddresses(system, Random.Shared));

    /// <summary>Makes a single-threaded simulation repeatable. Call before the system's first request.</summary>
    internal static void Seed(ActorSystem system, int seed) =>
        BySystem.Add(system, new ReplyAddresses(system, new Random(seed)));

    /// <summary>A path for the reply to exactly one request.</summary>
    public ActorPath NextPath() => _temp / $"{_nonce:x}-{Interlocked.Increment(ref _issued):x}";

    /// <summary>A random start for the request counter of an actor that receives replies under its own name.</summary>
    public long NextCounterStart() => _random.NextInt64(1L << 55);
}
