using Akka.Actor;
using Dynamo.Core.Membership;
using Dynamo.Remoting;

namespace Dynamo.Client.Startup;

/// <summary>Names the client's expired certificate in a timeout, because nodes say nothing to a client that they refuse.</summary>
internal static class CertificateExpiry
{
    /// <summary>The timeout for nodes that did not respond, with the expiry as its cause if that applies.</summary>
    public static DynamoUnavailableException NoAnswer(
        ActorSystem system, IEnumerable<NodeAddress> nodes, TimeSpan timeout) =>
        Explain(system, DynamoUnavailableException.NoAnswer(nodes, timeout));

    public static Exception Explain(ActorSystem system, Exception failure) =>
        failure is DynamoUnavailableException unavailable ? Explain(system, unavailable) : failure;

    public static DynamoUnavailableException Explain(ActorSystem system, DynamoUnavailableException failure)
    {
        if (!failure.IsTimeout || CertificatesInUse.Of(system) is not { Tls: { Trust.IsSuppressed: false } tls }) return failure;
        var first = CertificateWatch.FirstToExpire(tls.Chain());
        if (CertificateWatch.LeftOf(first) >= TimeSpan.Zero) return failure;
        var cause = $"this client's certificate ({first.Subject}) {CertificateWatch.ExpiryOf(first)}: renew it. As a result, ";
        return new(cause + failure.Message) { IsTimeout = true, MayHaveTakenEffect = failure.MayHaveTakenEffect };
    }
}
