using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>Puts a command that nodes see only as reads and writes into a node's audit log.</summary>
internal sealed class AuditedCommand(
    NodeQuestions nodes, NodeAddress contact, string command, TimeSpan timeout, CancellationToken cancellation)
{
    private bool _isLogged;

    /// <summary>Call before the first change, with the buckets that the command changes.</summary>
    /// <exception cref="DynamoException">A bucket is protected, or too few nodes responded.</exception>
    public async Task StartAsync(ClusterDirectory cluster, params string[] buckets)
    {
        // One protected bucket is enough for a refusal, and the names of all might not fit a message.
        var suspect = buckets.FirstOrDefault(bucket => Protection.WhyNot(cluster.State, bucket) is not null);
        // The contact refuses what it knows as protected, and logs that.
        if (suspect is null)
            await new ProtectionCheck(nodes, timeout, cancellation).RequireUnprotectedAsync(cluster, buckets).ConfigureAwait(false);
        await NoteAsync("started", suspect is null ? buckets.Take(1) : [suspect]).ConfigureAwait(false);
        _isLogged = true;
    }

    /// <summary>Awaits the command, and logs its result if it has started and the node still responds.</summary>
    public async Task<T> FinishAsync<T>(Task<T> work, Func<T, string> describe)
    {
        try
        {
            var result = await work.ConfigureAwait(false);
            if (_isLogged) await NodeQuestions.MaybeAsync(() => NoteAsync($"done, {describe(result)}")).ConfigureAwait(false);
            return result;
        }
        catch (Exception e) when (_isLogged && !cancellation.IsCancellationRequested)
        {
            await NodeQuestions.MaybeAsync(() => NoteAsync($"failed: {e.Message}")).ConfigureAwait(false);
            throw;
        }
    }

    private Task<Acknowledged> NoteAsync(string outcome, params IEnumerable<string> buckets) =>
        nodes.AskGossiperAsync<Acknowledged>(contact, new AuditNote(command, outcome, [.. buckets]), timeout, cancellation);
}
