using System.Runtime.InteropServices;

namespace Dynamo.Remoting;

/// <summary>
/// Lets Linux schedule the process for throughput (SCHED_BATCH): a thread that a message wakes waits for its turn instead of interrupting the one that runs. When all
/// processors are busy it then finds more messages at once, and each costs less. An idle processor takes it at once, as before.
/// </summary>
internal static partial class BatchScheduling
{
    private const int CallingThread = 0;
    private const int Batch = 3;
    private static int? _inheritedPolicy;

    /// <summary>Call on the main thread before it starts others: they inherit its policy.</summary>
    /// <returns>False: the system does not know the policy, or a sandbox forbids the change. Nothing is lost but some speed.</returns>
    public static bool Enable()
    {
        if (!OperatingSystem.IsLinux()) return false;
        _inheritedPolicy ??= GetScheduler(CallingThread);
        return TrySet(Batch);
    }

    /// <summary>Runs a function under the policy that the process started with, for a child process to inherit.</summary>
    internal static T WithInheritedPolicy<T>(Func<T> run)
    {
        if (_inheritedPolicy is not { } policy || !TrySet(policy)) return run();
        try
        {
            return run();
        }
        finally
        {
            TrySet(Batch);
        }
    }

    private static bool TrySet(int policy)
    {
        var priority = 0;
        return SetScheduler(CallingThread, policy, ref priority) == 0;
    }

    [LibraryImport("libc", EntryPoint = "sched_getscheduler")]
    private static partial int GetScheduler(int thread);

    [LibraryImport("libc", EntryPoint = "sched_setscheduler")]
    private static partial int SetScheduler(int thread, int policy, ref int priority);
}
