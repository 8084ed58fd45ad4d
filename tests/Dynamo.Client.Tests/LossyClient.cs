using System.Collections.Concurrent;
using System.Reflection;
using System.Text;

namespace Dynamo.Client.Tests;

/// <summary>Forwards every call, and lets a test decide the fate of the next conditional puts.</summary>
public class LossyClient : DispatchProxy
{
    internal IDynamoClient? Inner { get; set; }

    /// <summary>Each gets a function that sends the put.</summary>
    internal Queue<Func<Func<Task<PutResult>>, Task<PutResult>>> Puts { get; } = [];

    /// <summary>So many further puts without a condition fail, such as those of a ledger's lines.</summary>
    internal int FailedPlainPuts { get; set; }

    /// <summary>Each key shows this further value until its next conditional put, as after another cluster's disk has joined.</summary>
    internal ConcurrentDictionary<DynamoKey, string> Siblings { get; } = [];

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
        nameof(IDynamoClient.PutAsync) when FailedPlainPuts-- > 0 => Task.FromException<PutResult>(NoResponse()),
        nameof(IDynamoClient.GetAsync) when Siblings.TryGetValue((DynamoKey)args![0]!, out var sibling) =>
            WithSiblingAsync((Task<GetResult>)targetMethod.Invoke(Inner, args)!, sibling),
        nameof(IDynamoClient.PutIfUnchangedAsync) when Siblings.TryRemove((DynamoKey)args![0]!, out _) =>
            targetMethod.Invoke(Inner, args),
        _ => targetMethod.Invoke(Inner, args),
    };

    private static async Task<GetResult> WithSiblingAsync(Task<GetResult> get, string sibling)
    {
        var got = await get;
        return got with { Values = [.. got.Values, Encoding.UTF8.GetBytes(sibling)] };
    }
}
