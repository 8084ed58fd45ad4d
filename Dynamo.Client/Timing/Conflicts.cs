using System.Runtime.CompilerServices;

namespace Dynamo.Client.Timing;

/// <summary>Repeats a read and its write after another writer was first.</summary>
/// <param name="clock">The client's clock.</param>
/// <param name="cancellation">Ends the tries.</param>
internal sealed class Conflicts(ClientClock clock, CancellationToken cancellation)
{
    public const int DefaultMaxTries = 20;
    private const int MaxDoublings = 8;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(5);

    /// <summary>Includes the first try.</summary>
    public int MaxTries { get; init; } = DefaultMaxTries;

    /// <summary>No further try starts after this time on the clock.</summary>
    public TimeSpan Deadline { get; init; } = TimeSpan.MaxValue;

    /// <param name="readAndWrite">Makes one try. A <see cref="DynamoConditionException"/> in its result is a conflict.</param>
    /// <returns>The first result without a conflict, or else a <see cref="DynamoOverloadedException"/>.</returns>
    public async Task<DynamoResult<T>> TryRunAsync<T>(Func<Task<DynamoResult<T>>> readAndWrite)
        where T : class
    {
        for (var tries = 1; ; tries++)
        {
            var result = await readAndWrite().ConfigureAwait(false);
            if (result.Error is not DynamoConditionException conflict) return result;
            // Drawn anew each time, so that two writers do not meet again and again.
            var pause = FirstPause * Math.Pow(2, Math.Min(tries, MaxDoublings) * ClientClock.Jitter);
            if (tries >= MaxTries || clock.Now + pause > Deadline) return new(null, GaveUp(conflict, tries));
            await clock.PauseAsync(pause, cancellation).ConfigureAwait(false);
            // The process may have stood still meanwhile.
            if (clock.Now > Deadline) return new(null, GaveUp(conflict, tries));
        }
    }

    /// <summary>Like <see cref="TryRunAsync"/>, for a try that throws its failure.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> readAndWrite)
    {
        var result = await TryRunAsync(() => DynamoResult.OfAsync(BoxAsync())).ConfigureAwait(false);
        return result.OrThrow().Value!;

        async Task<StrongBox<T>> BoxAsync() => new(await readAndWrite().ConfigureAwait(false));
    }

    private static DynamoOverloadedException GaveUp(DynamoConditionException last, int tries) =>
        new($"the key is too busy, and try {tries} was the last: {last.Message}");
}
