using Dynamo.Client;
using Dynamo.Core.Errors;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>Checks once that a bucket can hold a journal. Thread-safe.</summary>
internal sealed class BucketCheck(IDynamoClient client, Layout layout, RequestSettings majority)
{
    private readonly Lock _lock = new();
    private Task? _check;
    private volatile bool _hasPassed;

    /// <summary>Starts the check, unless it is running or has passed.</summary>
    public Task PassAsync()
    {
        if (_hasPassed) return Task.CompletedTask;
        lock (_lock)
        {
            var check = _check is null or { IsCompleted: true } ? _check = CheckAsync() : _check;
            return check.ContinueInline(() => check).Unwrap();
        }
    }

    // The marker is stored as two siblings, which a last-write-wins bucket cannot hold.
    private async Task CheckAsync()
    {
        for (var puts = 0; ; puts++)
        {
            var marker = await client.GetAsync(layout.Marker, majority).ConfigureAwait(false);
            if (client.IsLinearizable(layout.Bucket))
                throw new DynamoBadRequestException(
                    $"the journal needs siblings, and bucket {layout.Bucket} is linearizable: use another bucket");
            foreach (var value in marker.Values)
                StoredValue.Decode(layout.Marker, value, bytes => StoredValue.Open(bytes).AtEnd);
            _hasPassed = marker.Values.Count >= 2;
            if (_hasPassed) return;
            if (puts == 2)
            {
                throw new DynamoBadRequestException(
                    $"the journal needs siblings: run 'dynamo admin bucket {layout.Bucket} --conflicts siblings'");
            }
            byte[] sibling = [StoredValue.Version, (byte)marker.Values.Count];
            try
            {
                await client.PutAsync(layout.Marker, sibling, DynamoContext.None, majority).ConfigureAwait(false);
            }
            catch (DynamoException e) when (e.Code == FailureCodes.Forbidden)
            {
                // A client that may only read has come before the first writer.
                return;
            }
        }
    }
}
