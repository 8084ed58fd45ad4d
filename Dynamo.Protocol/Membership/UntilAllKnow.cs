namespace Dynamo.Protocol;

/// <summary>Polls until a change has spread. The pause between polls doubles from the first to the max.</summary>
internal sealed class UntilAllKnow(TimeSpan firstPause, TimeSpan maxPause, Func<TimeSpan, Task> wait)
{
    /// <param name="poll">Finds those that do not know the change yet.</param>
    /// <param name="isExpired">Gets the sum of the pauses so far.</param>
    /// <param name="gossipWith">Hurries the change to those that do not know it.</param>
    /// <returns>The result of the last poll; empty: all know.</returns>
    public async Task<T[]> RunAsync<T>(Func<Task<T[]>> poll, Func<TimeSpan, bool> isExpired, Action<T>? gossipWith = null)
    {
        for (var (pause, paused) = (firstPause, TimeSpan.Zero); ; paused += pause, pause = pause * 2 < maxPause ? pause * 2 : maxPause)
        {
            var unaware = await poll().ConfigureAwait(false);
            if (unaware.Length == 0 || isExpired(paused)) return unaware;
            if (gossipWith is not null) Array.ForEach(unaware, gossipWith);
            await wait(pause).ConfigureAwait(false);
        }
    }
}
