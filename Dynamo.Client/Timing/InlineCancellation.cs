namespace Dynamo.Client.Timing;

internal static class InlineCancellation
{
    /// <summary>Cancels on this thread. <see cref="CancellationTokenSource.CancelAsync"/> uses the thread pool.</summary>
    public static void CancelInline(this CancellationTokenSource source) => source.Cancel();
}
