using Dynamo.Core.Calls;
using Dynamo.Core.Errors;
using Dynamo.Core.Identity;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>What a call's caller is told in the end.</summary>
internal static class Failures
{
    /// <summary>The node had too few answers from other nodes.</summary>
    public static bool IsWantOfAnswers(ClientReply reply) => reply is RequestFailed { Kind: FailureKind.QuorumNotMet };

    /// <summary>A stable name of the kind of failure.</summary>
    public static string? CodeOf(Exception error) => (error as DynamoException)?.Code ?? error.GetType().FullName;

    /// <summary>A node did not carry a write out. But another node may have carried the same write out before.</summary>
    public static DynamoException Unclear(RequestFailed refusal) =>
        new DynamoUnavailableException($"{refusal.Reason.Replace(UnwrittenTexts.NothingWritten, "", StringComparison.Ordinal)}, and a node that was sent this write before did not answer: the write may have taken effect") { IsTimeout = true, MayHaveTakenEffect = true };

    /// <summary>The time of a call was over before the client came to send it.</summary>
    public static DynamoException Unsent(Call call, int inFlight) => new DynamoOverloadedException(
        $"this client has {inFlight} requests in flight, and could not send this one within {call.Timeout.TotalSeconds:0.###}s: it had no effect");

    /// <summary>The call waited for its turn until too little time was left.</summary>
    public static DynamoException Waited(Call call, int inFlight) => new DynamoOverloadedException(
        $"this client has {inFlight} requests in flight, and this one was queued for half of its {call.Timeout.TotalSeconds:0.###}s timeout: it was not sent");

    /// <summary>The call waited for its turn while no node answered.</summary>
    public static DynamoException Alone(Call call)
    {
        var message = "no node is reachable, or all answer too late; this request was queued for half of its "
            + $"{call.Timeout.TotalSeconds:0.###}s timeout: it was not sent";
        return new DynamoUnavailableException(message) { IsTimeout = true };
    }

    /// <summary>Nodes respond, but not as the client's cluster.</summary>
    public static DynamoException WithoutCluster(string conflict, Call call) =>
        new DynamoUnavailableException(call.MayHaveTakenEffect ? conflict + call.Doubt : conflict)
        {
            MayHaveTakenEffect = call.MayHaveTakenEffect,
        };

    /// <summary>The nodes refuse so many requests that this one was not sent.</summary>
    /// <param name="refusal">Why the last one was refused.</param>
    public static DynamoException Throttled(string refusal) => new DynamoOverloadedException(
        $"the client is shedding load after rejections, and this request was not sent: {refusal}");

    /// <summary>A node's answer that the request failed.</summary>
    public static DynamoException Of(RequestFailed failed, bool isWrite) => failed.Kind switch
    {
        FailureKind.BadRequest => DynamoBadRequestException.Of(failed.Violation ?? new(failed.Reason)),
        FailureKind.BadContext => new DynamoBadContextException(failed.Reason),
        FailureKind.ConditionFailed => new DynamoConditionException(failed.Reason, new DynamoContext(failed.Context)),
        FailureKind.OperationFailed => new DynamoUpdateException(failed.Reason),
        FailureKind.Overloaded => new DynamoOverloadedException(failed.Reason),
        FailureKind.QuorumNotMet => new DynamoQuorumException(failed.Reason, failed.Needed, failed.Had) { MayHaveTakenEffect = isWrite && failed.MayBeWritten },
        _ => new DynamoUnavailableException(failed.Reason),
    };

    public static DynamoException Of(CallStep.GiveUp end, Call call, DynamoClientOptions options) => end.Why switch
    {
        CallFailure.Refused => new DynamoUnavailableException(end.Refusal!),
        CallFailure.NobodyKnown => DynamoUnavailableException.NoAnswer(options.Contacts, call.Timeout),
        CallFailure.NoRing => new DynamoUnavailableException(Joining.Refusal(node: null)),
        _ when call.Route.Tried.IsEmpty => new DynamoUnavailableException(
            $"no node could take this request within {call.Timeout.TotalSeconds:0.###}s: it had no effect")
        { IsTimeout = true },
        _ => new DynamoUnavailableException($"no answer from {string.Join(", ", call.Route.Tried)} within {call.Timeout.TotalSeconds:0.###}s{call.Doubt}") { IsTimeout = true, MayHaveTakenEffect = call.MayHaveTakenEffect },
    };
}
