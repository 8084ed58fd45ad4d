using System.Reflection;

namespace Dynamo.Client.Tests;

/// <summary>Forwards every call, and lets a test decide the fate of the next conditional puts.</summary>
public class LossyClient : DispatchProxy
{
    internal IDynamoClient? Inner { get; set; }

    /// <summary>Each gets a function that sends the put.</summary>
    internal Queue<Func<Func<Task<PutResult>>, Task<PutResult>>> Puts { get; } = [];

    /// <summary>Fails each put without a condition, such as that of a ledger's line.</summary>
    internal bool FailsPlainPuts { get; set; }

    internal static DynamoException NoResponse() =>
        new DynamoUnavailableException("no answer") { IsTimeout = true, MayHaveTakenEffect = true };

    internal void LoseNextPut(bool isStored, Func<Task> meanwhile) => Puts.Enqueue(async put =>
    {
        if (isStored) await put();
        await meanwhile();
        throw NoResponse();
    });

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name switch
    {
        nameof(IDynamoClient.PutIfUnchangedAsync) when Puts.TryDequeue(out var fate) =>
            fate(() => (Task<PutResult>)targetMethod.Invoke(Inner, args)!),
        nameof(IDynamoClient.PutAsync) when FailsPlainPuts => Task.FromException<PutResult>(NoResponse()),
        _ => targetMethod.Invoke(Inner, args),
    };
}
