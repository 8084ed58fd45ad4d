using System.Runtime.CompilerServices;
using Akka.Actor;

namespace Dynamo.Remoting;

/// <summary>The common names in a client's certificate.</summary>
internal sealed record CertificateHolder(string Issuer, string Name, bool IsAdmin);

/// <summary>Authorizes the messages of one connection by their content. Thread-safe.</summary>
internal interface IMessageGate
{
    /// <summary>False: the gate passes every message unchanged for now.</summary>
    bool IsConfined { get; }

    /// <returns>The part of the request that may be delivered, if any, and the responses to the rest.</returns>
    (object? Admitted, IReadOnlyList<object> Refusals) Admit(object request);

    /// <returns>The response without what the client may not see.</returns>
    object Redact(object response);
}

/// <summary>Connects an actor system's transport to the authorization of its node. Thread-safe.</summary>
internal sealed class MessageGates
{
    private static readonly ConditionalWeakTable<ActorSystem, MessageGates> BySystem = [];

    // Responses may still be on their way to the address of a closed connection.
    private static readonly TimeSpan ClaimLinger = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, List<CertificateHolder>> _claims = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Null until a node has started. Before that, the system has no actor with data.</summary>
    public Func<CertificateHolder, IMessageGate>? Open { get; set; }

    /// <summary>Null: TLS is off.</summary>
    public Trust? Trust { get; set; }

    public static MessageGates Of(ActorSystem system) => BySystem.GetOrCreateValue(system);

    /// <summary>Responses go to the address that a client names, so a confined one must not name another's.</summary>
    /// <param name="closed">Ends the claim.</param>
    public bool TryClaim(Address address, CertificateHolder holder, bool isConfined, Task closed)
    {
        var name = address.HostPort();
        lock (_lock)
        {
            if (!_claims.TryGetValue(name, out var holders)) _claims[name] = holders = [];
            if (isConfined && holders.Exists(other => other != holder)) return false;
            holders.Add(holder);
        }
        _ = ReleaseAsync();
        return true;

        async Task ReleaseAsync()
        {
            await closed;
            await Task.Delay(ClaimLinger);
            lock (_lock)
                if (_claims[name].Remove(holder) && _claims[name].Count == 0) _claims.Remove(name);
        }
    }
}
