using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Core.Access;
using Dynamo.Core.Errors;

namespace Dynamo.Cli.Bulk;

/// <summary>Keeps the records of a linearizable bucket out of an ordinary one, where conditional puts can have two winners.</summary>
internal sealed class LinearizableCheck(DynamoClient dynamo, RequestSettings settings)
{
    /// <exception cref="InvalidDataException">The record is marked as linearizable, and its bucket is not.</exception>
    /// <exception cref="FailedException">The cluster did not tell.</exception>
    public async ValueTask RequireAsync(KeyRecord record)
    {
        var bucket = record.Key.Bucket;
        if (!record.IsLinearizable || dynamo.IsLinearizable(bucket)) return;
        // The client of a shell may have an old view, so a node decides.
        var got = await dynamo.TryGetAsync(record.Key, settings with { RequireLinearizable = true });
        if (got.Error is not { } error) return;
        if (error.Code != FailureCodes.NotLinearizable)
            throw new FailedException($"cannot tell whether bucket {bucket} is linearizable: {error.Message}");
        throw new InvalidDataException(
            $"the key {record.Key} is from a linearizable bucket, and bucket {bucket} is not one here: "
            + $"run 'dynamo admin bucket {ShellQuoting.Quote(bucket)} --linearizable on', and import again");
    }
}
