using Dynamo.Core.Calls;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>A caller's request. Its time runs from when it was made, by the scheduler's clock: a busy client takes it later.</summary>
internal abstract class Call(ClientRequest request, DynamoClientOptions options, TimeSpan timeout, TimeSpan made, CancellationToken cancellation) : Indexed
{
    // The get whose caller is continuing on this thread.
    [ThreadStatic]
    private static GetRequest? t_answered;

    private readonly BlockedCaller? _submitter = BlockedCaller.Current;
    private ClientReply? _answer;
    private Exception? _failure;
    private CallRoute? _route;
    private NodeId _first;

    public ClientRequest Request { get; } = request;

    /// <summary>Cancelled when the caller does not wait any more: what was not sent yet need not be.</summary>
    public CancellationToken Cancellation { get; } = cancellation;

    /// <summary>
    /// The write was made on the response to a get of its key, so it finishes an operation that has begun.
    /// </summary>
    public bool IsFollowUp { get; } = request is PutRequest && t_answered is { } get && get.Key == request.Key;

    /// <summary>The caller has its outcome.</summary>
    public abstract bool IsOver { get; }

    public TimeSpan Timeout { get; } = timeout;

    public TimeSpan Made { get; } = made;

    public TimeSpan Deadline => Made + Timeout;

    /// <summary>Set when the proxy takes the call.</summary>
    public CallLane Lane { get; set; } = null!;

    /// <summary>When it was first sent to a node.</summary>
    public TimeSpan Began { get; set; }

    /// <summary>A busy node refused it.</summary>
    public bool IsRefused { get; set; }

    /// <summary>The overload for which the call was last queued again, or null.</summary>
    public string? Refusal { get; private set; }

    /// <summary>It was sent, and has no outcome yet.</summary>
    public bool IsInFlight { get; set; }

    /// <summary>Decides which nodes the call goes to. Most calls are answered by the node of <see cref="BeginAt"/>, and never need it.</summary>
    public CallRoute Route => _route ??= NewRoute();

    /// <summary>The attempts that may be without an outcome yet: the last one, which leads to the others. Almost always there is one.</summary>
    public Attempt? Open { get; set; }

    /// <summary>The number of attempts so far.</summary>
    public int Tries { get; set; }

    /// <summary>The node that responded, or else the last one that was tried; null: the call was never sent.</summary>
    public NodeId? Node { get; set; }

    /// <inheritdoc cref="CallRoute.MayHaveTakenEffect"/>
    public bool MayHaveTakenEffect => Route.MayHaveTakenEffect;

    /// <summary>Text to append to the error when the call fails without an answer.</summary>
    public string Doubt => MayHaveTakenEffect ? "; the write may have taken effect" : "";

    /// <summary>The kind of failure that the call ended with; null: none.</summary>
    public string? Failure => _answer is null ? _failure?.GetType().Name : (_answer as RequestFailed)?.Kind.ToString();

    /// <summary>The failure that the call ended with, as its caller sees it; null: none.</summary>
    public Exception? Error => _answer is RequestFailed failed ? Failures.Of(failed, isWrite: Request is WriteRequest)
        : _answer is null ? _failure : null;

    /// <summary>Set when the call begins; null: it does not go around a node that lags.</summary>
    public Steering? Steering
    {
        get;
        // A route that was made while the call waited knows of nothing yet.
        set => (field, _route) = (value, null);
    }

    /// <summary>The steps of a long read time out only if no data arrives. Other requests keep their deadline.</summary>
    public bool WaitsForSlowLinks(TimeSpan now) => now - Made < DynamoClient.LongestTimeout
        && Request is QueryRequest or ListRequest or GetPageRequest
            or GetRequest { Quorum: RequestSettings { Library.IsBulk: true } };

    /// <summary>The call has begun, and goes to a node that was chosen for it: see <see cref="Router.Sharing"/>.</summary>
    /// <returns>The node's time limit.</returns>
    public TimeSpan BeginAt(NodeId node)
    {
        (_first, _route) = (node, null);
        return CallRoute.TimeForNode(Deadline, Began);
    }

    /// <summary>Forgets the route of a call that no node has carried out.</summary>
    public void Restart(string refusal) => (Refusal, _first, _route) = (refusal, default, null);

    /// <summary>Sets the outcome; <see cref="Complete"/> delivers it.</summary>
    public void EndWith(ClientReply answer) => _answer = answer;

    /// <inheritdoc cref="EndWith(ClientReply)"/>
    public void EndWith(ClientReply answer, NodeId from)
    {
        (_answer, Node) = (answer, from);
        ReportResend();
    }

    /// <inheritdoc cref="EndWith(ClientReply)"/>
    public void EndWith(Exception failure)
    {
        _failure = failure;
        ReportResend();
    }

    /// <summary>
    /// Lets a blocked thread complete the call. Its submitter comes first: if another thread ended the task just as the
    /// submitter awaits it, .NET would queue the continuation to the pool.
    /// </summary>
    /// <returns>False: a pool thread must complete it.</returns>
    public bool TryPostToBlockedThread() =>
        _submitter?.TryPost(Complete) == true || (Request.Quorum as RequestSettings)?.Library.Waiters?.TryPost(this) == true;

    /// <summary>Completes the caller's task; the caller's continuation runs on this thread.</summary>
    public void Complete()
    {
        t_answered = _answer is GetReply ? Request as GetRequest : null;
        if (Error is { } error) Fail(error);
        else if (_answer is { } answer) Take(answer);
        t_answered = null;
    }

    /// <summary>Ends a call that the proxy may never see.</summary>
    public void EndAtOnce(Exception failure)
    {
        EndWith(failure);
        Complete();
    }

    protected abstract void Take(ClientReply answer);

    protected abstract void Fail(Exception failure);

    private void ReportResend()
    {
        if (Request.Quorum is RequestSettings { Library.OnResent: { } onResent } && Tries > 1 && Route.MayBeDoneElsewhere) onResent();
    }

    private CallRoute NewRoute()
    {
        var route = new CallRoute(Request.Key, Request is WriteRequest, options.ResendsPuts, Deadline, options.AttemptTimeout)
        {
            Steering = Steering,
        };
        if (_first != default) route.To(_first, Began);
        return route;
    }
}

/// <summary>A call and its caller's task.</summary>
internal sealed class Call<T>(ClientRequest request, ResultForm<T> form, DynamoClientOptions options, TimeSpan timeout, TimeSpan made, CancellationToken cancellation = default)
    : Call(request, options, timeout, made, cancellation)
{
    private readonly TaskCompletionSource<T> _result = new();

    public Task<T> Result => _result.Task;

    public override bool IsOver => Result.IsCompleted;

    protected override void Take(ClientReply answer)
    {
        T result;
        try
        {
            result = form.Of(answer);
        }
        catch (Exception e)
        {
            Fail(e);
            return;
        }
        _result.TrySetResult(result);
    }

    protected override void Fail(Exception failure)
    {
        form.Fail(_result, failure);
        // Nobody looks at the failure any more, which .NET would report otherwise.
        if (Cancellation.IsCancellationRequested) _ = Result.Exception;
    }
}

/// <summary>One attempt of a call at a node.</summary>
/// <param name="Id">The request's id on the wire.</param>
/// <param name="Node">The node.</param>
/// <param name="Call">The call.</param>
/// <param name="Before">See <see cref="Call.Open"/>.</param>
internal sealed record Attempt(long Id, NodeId Node, Call Call, Attempt? Before)
{
    private List<ReadOnlyMemory<byte>>? _values;

    /// <summary>Keeps the values of a reply that more replies follow.</summary>
    public void Add(GetReply part) => (_values ??= []).AddRange(part.Values);

    /// <summary>The last reply, with the values that came before it.</summary>
    public ClientReply Whole(ClientReply last) => _values is not null && last is GetReply got ? got with { Values = [.. _values, .. got.Values] } : last;
}
