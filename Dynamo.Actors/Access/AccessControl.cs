using System.Net.Security;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Dynamo.Core.Access;
using Dynamo.Core.Measurement;
using Dynamo.Core.Membership;

namespace Dynamo.Actors.Access;

/// <summary>The grants in force at a node. Only its gossiper writes them; its endpoints read them on any thread.</summary>
internal sealed class AccessControl
{
    private static readonly ConditionalWeakTable<ActorSystem, AccessControl> BySystem = [];

    private volatile AccessPolicy _policy = new(TaggedEntries.Empty, site: "");
    private volatile TaggedEntries? _applied;
    private volatile TaskCompletionSource _current = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public AccessPolicy Policy => _policy;

    /// <summary>Pending while the node is starting or in doubt, and so may have missed a revocation.</summary>
    public Task WhenCurrent => _current.Task;

    /// <summary>For the replies to refused requests.</summary>
    public ulong StateHash { get; set; }

    public bool ServesHttpWithoutTokens { get; set; }

    /// <summary>Whether each token has the role admin, by credential; null: the node asks for no tokens.</summary>
    public Func<ILookup<string, bool>>? Tokens { get; set; }

    /// <summary>Null: the node serves no HTTPS.</summary>
    public Func<SslStreamCertificateContext>? HttpsCertificate { get; set; }

    /// <summary>Endpoints add the callers, and coordinators the keys.</summary>
    public TopSketch Top { get; } = new();

    public static AccessControl Of(ActorSystem system) => BySystem.GetOrCreateValue(system);

    public bool Has(TaggedEntries entries) => entries == _applied || GrantEntries.HashOf(entries) == _policy.Hash;

    public void Use(TaggedEntries entries, string site)
    {
        if (!Has(entries)) _policy = new(entries, site);
        _applied = entries;
    }

    /// <summary>Without grants, a node that was current once keeps serving HTTP through its peers.</summary>
    public void SetCurrent(bool isCurrent)
    {
        if (isCurrent == WhenCurrent.IsCompleted) return;
        if (isCurrent) _current.SetResult();
        else if (!_policy.IsOpen) _current = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
