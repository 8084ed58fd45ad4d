using Dynamo.Core.Errors;
using Dynamo.Core.Membership;
using Dynamo.Remoting;

namespace Dynamo.Client;

/// <summary>A failed request; each kind of failure has its own derived type.</summary>
public abstract class DynamoException : Exception
{
    /// <summary>Creates the exception.</summary>
    protected DynamoException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with its cause.</summary>
    protected DynamoException(string message, Exception? innerException)
        : base(message, innerException)
    {
    }

    /// <summary>True: the request was a write, and may have taken effect all the same, or still take effect. False: nothing was written.</summary>
    public bool MayHaveTakenEffect { get; init; }

    /// <summary>
    /// The same request may succeed later. That does not make a retry safe: see <see cref="MayHaveTakenEffect"/>.
    /// </summary>
    /// <example><code>
    /// catch (DynamoException e) when (e.IsTransient &amp;&amp; !e.MayHaveTakenEffect)
    /// {
    ///     // Nothing was written. Wait, and send the request again.
    /// }
    /// </code></example>
    public bool IsTransient => this is DynamoUnavailableException or DynamoQuorumException or DynamoOverloadedException;

    /// <summary>One of <see cref="FailureCodes"/>. Unlike the message, it is stable across releases.</summary>
    public string Code => this switch
    {
        DynamoBadRequestException => Violation?.Code ?? FailureCodes.BadRequest,
        DynamoBadContextException => FailureCodes.BadContext,
        DynamoCursorExpiredException => FailureCodes.CursorExpired,
        DynamoOverloadedException => FailureCodes.Overloaded,
        DynamoConditionException => FailureCodes.ConditionFailed,
        DynamoConflictException => FailureCodes.Conflict,
        DynamoFormatException => FailureCodes.BadFormat,
        DynamoUpdateException => FailureCodes.UpdateFailed,
        DynamoStaleException => FailureCodes.Stale,
        DynamoQuorumException => FailureCodes.QuorumNotMet,
        DynamoReplicationException => FailureCodes.NotReplicated,
        DynamoUnavailableException { IsTimeout: true } => FailureCodes.Timeout,
        _ => Violation?.Code ?? FailureCodes.Unavailable,
    };

    /// <summary>The invalid part of the request, such as "r" or "value"; null: none in particular.</summary>
    public string? Field => this is DynamoBadContextException ? "context" : Violation?.Field;

    /// <summary>What <see cref="Field"/> allows, such as "from 1 to 3"; null: no limit applies.</summary>
    public string? Limit => Violation?.Limit;

    private protected Violation? Violation { get; init; }
}

/// <summary>The request is invalid: an empty key, a value over the limit, an impossible quorum. Nothing was done.</summary>
public sealed class DynamoBadRequestException(string message) : DynamoException(message)
{
    internal static DynamoBadRequestException Of(Violation violation) => new(violation.Reason) { Violation = violation };
}

/// <summary>The context is forged, truncated, or belongs to another key or cluster. Nothing was done.</summary>
public sealed class DynamoBadContextException(string message) : DynamoException(message);

/// <summary>
/// The feed can no longer deliver every change after the cursor. Discard what was built from it, and start again at the
/// beginning.
/// </summary>
public sealed class DynamoCursorExpiredException(string message) : DynamoException(message)
{
    /// <inheritdoc cref="Core.Feeds.FeedRules.IsShortened"/>
    internal bool IsOfShorterRetention { get; init; }
}

/// <summary>The nodes tried, the client or the key have too many requests. Nothing was done; try again later.</summary>
public sealed class DynamoOverloadedException(string message) : DynamoException(message);

/// <summary>The condition of a conditional put does not hold. Nothing was done.</summary>
public sealed class DynamoConditionException(string message, DynamoContext context) : DynamoException(message)
{
    /// <summary>The context of what the key holds, as far as the coordinator knew.</summary>
    public DynamoContext Context { get; } = context;
}

/// <summary>A key has siblings, and its bucket's resolver refuses to choose.</summary>
public sealed class DynamoConflictException : DynamoException
{
    /// <summary>Creates the exception for a key with this many siblings.</summary>
    public DynamoConflictException(int siblings)
        : this(siblings, "the key")
    {
    }

    internal DynamoConflictException(int siblings, string subject)
        : base($"{subject} has {siblings} siblings and no conflict resolver: pass a ConflictResolver to Bucket(), "
            + "or replace them with OverwriteAsync") => Siblings = siblings;

    /// <summary>How many siblings there are.</summary>
    public int Siblings { get; }
}

/// <summary>What a key holds is no value of its typed bucket.</summary>
public sealed class DynamoFormatException(string message, DynamoContext context, Exception? innerException = null) : DynamoException(message, innerException)
{
    /// <summary>The context of what the key holds, for a put or delete that replaces it.</summary>
    public DynamoContext Context { get; } = context;
}

/// <summary>An update of a data type does not fit what the key holds: a value of another type, or one beyond a limit. Nothing was done.</summary>
public sealed class DynamoUpdateException(string message) : DynamoException(message);

/// <summary>
/// The nodes that answered have not seen what this session has seen of the key: they may be cut off from those that have. A get outside of the session shows what
/// they hold.
/// </summary>
public sealed class DynamoStaleException(DynamoKey key, TimeSpan limit)
    : DynamoException($"no replica caught up with this session within {limit.TotalSeconds:0.###}s for the key {key}");

/// <summary>Too few replicas answered. A write may still take effect.</summary>
public sealed class DynamoQuorumException(string message, int needed, int had) : DynamoException(message)
{
    /// <summary>The number of answers needed.</summary>
    public int Needed { get; } = needed;

    /// <summary>The number of answers received in time.</summary>
    public int Had { get; } = had;
}

/// <summary>
/// The write is stored in this data centre, but <see cref="RequestSettings.WaitFor"/> was not met. Do not repeat it.
/// </summary>
public sealed class DynamoReplicationException : DynamoException
{
    /// <summary>Creates the exception.</summary>
    public DynamoReplicationException(string message, PutResult receipt, IReadOnlyList<string> missing)
        : base(message) => (Receipt, Missing, MayHaveTakenEffect) = (receipt, missing, true);

    /// <summary>The local receipt, with the new context and the data centres that did confirm.</summary>
    public PutResult Receipt { get; }

    /// <summary>The data centres that have not confirmed. Empty if the bucket has no other, or no node could tell.</summary>
    public IReadOnlyList<string> Missing { get; }
}

/// <summary>No node answered in time, or none that did could serve.</summary>
public sealed class DynamoUnavailableException(string message) : DynamoException(message)
{
    /// <summary>True when nobody answered within the time limit; false when an answer says that the cluster cannot serve now.</summary>
    public bool IsTimeout { get; init; }

    /// <summary>A contact has completed a handshake just after the timeout.</summary>
    internal bool IsContactUp { get; private set; }

    internal static DynamoUnavailableException IndexNotReady(string reason) =>
        new(reason) { Violation = new(reason, Code: FailureCodes.IndexNotReady) };

    internal static DynamoUnavailableException NoAnswer(IEnumerable<NodeAddress> contacts, TimeSpan timeout, string why = "") =>
        new($"no node answered at {string.Join(", ", contacts)} within {timeout.TotalSeconds:0.###}s{why}") { IsTimeout = true };

    /// <summary>As <see cref="NoAnswer"/>, with the reasons: Akka.Remote keeps to itself why it has no connection.</summary>
    /// <param name="contacts">Each is connected to once more.</param>
    /// <param name="timeout">It is over.</param>
    /// <param name="tls">The client's.</param>
    internal static async Task<DynamoUnavailableException> NoAnswerAsync(IReadOnlyCollection<NodeAddress> contacts, TimeSpan timeout, DynamoTls? tls)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        var handshakes = contacts.Select(contact => OwnAddress.TryAsync(contact.Host, contact.Port, tls?.Section, limit.Token));
        var results = await Task.WhenAll(handshakes).ConfigureAwait(false);
        var reasons = string.Join("; ", results.Select(result => result.WhyNot).OfType<string>().Distinct());
        var failure = NoAnswer(contacts, timeout, reasons.Length > 0 ? $": {reasons}" : "");
        failure.IsContactUp = results.Any(result => result.Own is not null);
        return failure;
    }
}
