namespace Dynamo.Client.Schema;

/// <summary>A need of a declared bucket that the cluster does not meet.</summary>
/// <param name="Bucket">The bucket's name.</param>
/// <param name="Description">What differs, and why a set-up has left it.</param>
/// <param name="Command">
/// The <c>dynamo admin</c> command that meets the need. Empty: the program may have to change, as the description says.
/// </param>
public sealed record BucketDifference(string Bucket, string Description, string Command)
{
    /// <summary>The difference in one line, as in the log and the health check.</summary>
    public override string ToString() =>
        Command == "" ? $"bucket {Bucket} {Description}" : $"bucket {Bucket} {Description}; run: {Command}";
}
