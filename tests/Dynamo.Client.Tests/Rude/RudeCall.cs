using System.Reflection;

namespace Dynamo.Client.Tests.Rude;

/// <summary>One call of the rude caller, which overwrites its buffers as soon as the library allows.</summary>
internal sealed class RudeCall(MethodInfo method, bool isBad)
{
    public MethodInfo Method => method;

    /// <summary>One argument is null or too large.</summary>
    public bool IsBad => isBad;

    public CancellationTokenSource Cancellation { get; } = new();

    public List<byte[]> Buffers { get; } = [];

    /// <summary>What the call has thrown, or returned as an error.</summary>
    public List<Exception> Errors { get; } = [];

    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <param name="receiver">The object that has the method, or that the method extends.</param>
    /// <param name="draw">Makes the other arguments, which may throw as well.</param>
    /// <param name="maxItems">An enumeration is left after so many items, without a disposal.</param>
    public void Start(object receiver, Func<object?[]> draw, int maxItems) => Ended = RunAsync(receiver, draw, maxItems);

    public IEnumerable<Finding> Judge() =>
        Errors.Where(error => !IsExpected(error)).Take(1).Select(error => new Finding(Rule.FailsAlone, $"{this}: {error}"));

    public override string ToString() =>
        $"{PublicCalls.NameOf(method)}{(isBad ? " (bad)" : "")} -> {Errors.FirstOrDefault()?.GetType().Name ?? "done"}";

    private bool IsExpected(Exception error) => error switch
    {
        OperationCanceledException => Cancellation.IsCancellationRequested,
        ArgumentException or DynamoBadRequestException or DynamoBadContextException => isBad,
        // These say what the key holds.
        DynamoConditionException or DynamoFormatException or DynamoUpdateException => true,
        _ => false,
    };

    private async Task RunAsync(object receiver, Func<object?[]> draw, int maxItems)
    {
        try
        {
            object?[] arguments = method.IsStatic ? [receiver, .. draw()] : draw();
            var result = method.Invoke(receiver, BindingFlags.DoNotWrapExceptions, null, arguments, null)!;
            if (result is Task task)
            {
                await task.ConfigureAwait(false);
                NoteErrorIn(task.GetType().GetProperty("Result")?.GetValue(task));
            }
            else if (!await EnumerateAsync((IAsyncEnumerable<object>)Boxed(result), maxItems).ConfigureAwait(false))
            {
                return;
            }
        }
        catch (Exception e)
        {
            Errors.Add(e);
        }
        foreach (var buffer in Buffers) buffer.AsSpan().Fill((byte)'?');
    }

    /// <returns>False: the enumeration is unfinished, and may still read its buffers.</returns>
    private async Task<bool> EnumerateAsync(IAsyncEnumerable<object> items, int maxItems)
    {
        var enumerator = items.GetAsyncEnumerator();
        for (var count = 0; count < maxItems; count++)
        {
            if (!await enumerator.MoveNextAsync().ConfigureAwait(false)) return true;
            NoteErrorIn(enumerator.Current);
        }
        return false;
    }

    private static object Boxed(object items) =>
        items is IAsyncEnumerable<DynamoKey> keys ? keys.Select(key => (object)key) : items;

    private void NoteErrorIn(object? result)
    {
        if (result?.GetType().GetProperty("Error")?.GetValue(result) is Exception error) Errors.Add(error);
    }
}
