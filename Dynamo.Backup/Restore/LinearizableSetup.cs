using Dynamo.Backup.Format;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Protocol;

namespace Dynamo.Backup.Restore;

/// <summary>Makes buckets linearizable before a restore writes to them. A refusal ends the restore.</summary>
/// <param name="buckets">See <see cref="BucketPlan.Linearizable"/>.</param>
internal sealed class LinearizableSetup(
    NodeQuestions nodes, NodeAddress contact, IReadOnlyList<string> buckets, TimeSpan timeout, CancellationToken cancellation)
{
    /// <exception cref="BackupException">A linearizable bucket cannot hold the records, or cannot get the option.</exception>
    public async Task ValidateAsync(
        ClusterDirectory cluster, Manifest backup, BackupSurvey survey, RestoreOptions options)
    {
        foreach (var (source, reason) in survey.NoRegisters)
        {
            // A node that had lost the option can have added a value. The key comes back as a get showed it.
            if (backup.Options.Contains(new SavedOption(source, BucketOption.Linearizable.Name, 1))) continue;
            var bucket = options.Into ?? source;
            if (buckets.Contains(bucket) || cluster.State.IsLinearizable(bucket))
                throw new BackupException(
                    $"nothing was restored: {reason}, which the linearizable bucket {bucket} cannot hold");
        }
        foreach (var bucket in buckets)
            await ExplainedAsync(bucket, command => command.ValidateAsync(cluster, new BucketPatch(bucket)));
    }

    /// <inheritdoc cref="ValidateAsync" path="/exception"/>
    public async Task ApplyAsync(CommandSteps steps)
    {
        foreach (var bucket in buckets)
        {
            await ExplainedAsync(bucket, command => command.RunAsync(new BucketPatch(bucket)));
            steps.Done($"bucket {bucket} (linearizable=on)");
        }
    }

    private async Task ExplainedAsync(string bucket, Func<LinearizableCommand, Task> run)
    {
        try
        {
            await run(new LinearizableCommand(nodes, contact, bucket, isOn: true, timeout, cancellation));
        }
        catch (DynamoException e)
        {
            throw new BackupException(
                $"no record was restored: bucket {bucket} is linearizable in the backup, but {e.Message}. "
                + $"To restore it as an ordinary bucket, run 'dynamo admin bucket {bucket} --linearizable off' first", e);
        }
    }
}
