using Dynamo.Client.Turns;

namespace Dynamo.Client.Typed;

/// <summary>One run of an update, from its call to its outcome.</summary>
internal sealed class UpdateCall<T>(Update<T> update, object? kind, bool keepsTtl, CancellationToken cancellation)
    : Turn<UpdateOutcome<T>>(kind)
{
    public Update<T> Update => update;

    public bool KeepsTtl => keepsTtl;

    public CancellationToken Cancellation => cancellation;

    /// <summary>The caller's functions must see its own async locals, such as its HTTP request, and not another caller's.</summary>
    public ExecutionContext? Context { get; } = ExecutionContext.Capture();

    public override bool IsUpdate => true;

    public void End(UpdateOutcome<T> outcome) => Outcome = Task.FromResult(new DynamoResult<UpdateOutcome<T>>(outcome, null));

    public void Fail(Exception error) => Outcome = Task.FromException<DynamoResult<UpdateOutcome<T>>>(error);
}
