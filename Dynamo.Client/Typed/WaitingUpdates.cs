using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Dynamo.Client.Typed;

/// <summary>One run of an update, from its call to its outcome.</summary>
internal sealed class UpdateCall<T>(Update<T> update, RequestSettings settings, bool keepsTtl, CancellationToken cancellation)
{
    public Update<T> Update => update;

    public RequestSettings Settings => settings;

    public bool KeepsTtl => keepsTtl;

    public CancellationToken Cancellation => cancellation;

    /// <summary>The caller's functions must see its own async locals, such as its HTTP request, and not another caller's.</summary>
    public ExecutionContext? Context { get; } = ExecutionContext.Capture();

    /// <summary>A completed task. Null: no round has settled the update.</summary>
    public Task<UpdateOutcome<T>>? Outcome { get; private set; }

    /// <summary>Calls of an equal kind may share a round.</summary>
    public object? Kind { get; set; }

    /// <summary>In the order of the calls.</summary>
    public long Number { get; set; }

    /// <summary>Ends with the last round that has taken the call. With one for all calls, most would go on in the pool.</summary>
    public TaskCompletionSource? Round { get; set; }

    public bool IsWithdrawn { get; set; }

    /// <summary>Its node among the waiting calls of its kind, by which it leaves them in constant time.</summary>
    public LinkedListNode<UpdateCall<T>> Place => field ??= new(this);

    public void End(UpdateOutcome<T> outcome) => Outcome = Task.FromResult(outcome);

    public void Fail(Exception error) => Outcome = Task.FromException<UpdateOutcome<T>>(error);
}

/// <summary>A client's updates that wait for their keys' turns, and that the turn's holder may take along. Thread-safe.</summary>
internal sealed class WaitingUpdates<T>
{
    // Bounds the time that a caller spends on the functions of others.
    private const int MaxTaken = 100;

    private static readonly ConditionalWeakTable<DynamoClient, WaitingUpdates<T>> OfClients = [];

    private readonly Lock _gate = new();
    private readonly Dictionary<object, LinkedList<UpdateCall<T>>> _byKind = [];
    private long _calls;

    /// <summary>The number of the latest call.</summary>
    public long LastNumber => Volatile.Read(ref _calls);

    public static WaitingUpdates<T> Of(DynamoClient client) => OfClients.GetOrCreateValue(client);

    public void Add(UpdateCall<T> call, object kind)
    {
        lock (_gate)
        {
            call.Kind = kind;
            call.Number = ++_calls;
            ListOf(kind).AddLast(call.Place);
        }
    }

    /// <summary>No further round takes the call.</summary>
    /// <returns>Ends with the round that has it now.</returns>
    public Task Withdraw(UpdateCall<T> call)
    {
        lock (_gate)
        {
            Remove(call);
            call.IsWithdrawn = true;
            return call.Round?.Task ?? Task.CompletedTask;
        }
    }

    /// <param name="leader">The call that has the turn.</param>
    public List<UpdateCall<T>> Take(UpdateCall<T> leader)
    {
        lock (_gate)
        {
            if (!_byKind.TryGetValue(leader.Kind!, out var calls)) return [];
            List<UpdateCall<T>> taken = [.. calls.Take(MaxTaken)];
            foreach (var call in taken)
            {
                Remove(call);
                call.Round = new();
            }
            return taken;
        }
    }

    /// <summary>The calls that their round has not settled wait again.</summary>
    public void GiveBack(List<UpdateCall<T>> taken)
    {
        lock (_gate)
        {
            var open = taken.FindAll(call => call is { Outcome: null, IsWithdrawn: false });
            open.Reverse();
            foreach (var call in open) ListOf(call.Kind!).AddFirst(call.Place);
        }
        foreach (var call in taken) call.Round!.SetResult();
    }

    private void Remove(UpdateCall<T> call)
    {
        if (call.Place.List is not { } calls) return;
        calls.Remove(call.Place);
        if (calls.Count == 0) _byKind.Remove(call.Kind!);
    }

    private LinkedList<UpdateCall<T>> ListOf(object kind) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_byKind, kind, out _) ??= [];
}
