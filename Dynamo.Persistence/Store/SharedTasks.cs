namespace Dynamo.Persistence.Store;

internal static class SharedTasks
{
    /// <summary>
    /// Runs a function when a task ends, on the thread that ends it. A second await of the task would continue on the
    /// thread pool, which a simulation does not control.
    /// </summary>
    public static Task<T> ContinueInline<T>(this Task task, Func<T> next) =>
        task.ContinueWith(_ => next(), default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
}
