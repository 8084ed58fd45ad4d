using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Client.Admin;

public sealed partial class DynamoAdmin
{
    /// <summary>Stages the join or the departure of several nodes. If any of them cannot be staged, none is.</summary>
    internal async Task StageAllAsync(
        NodeAddress contact, IReadOnlyList<NodeId> nodes, ChangeKind kind, CommandSteps steps, TimeSpan timeout,
        CancellationToken cancellation = default)
    {
        var state = (await DirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false)).State;
        try
        {
            foreach (var node in nodes) state = Staging.Stage(state, node, kind, by: null);
        }
        catch (PlanException e)
        {
            throw new DynamoBadRequestException(e.Message);
        }
        foreach (var node in nodes)
        {
            await StageAsync(contact, node, kind, by: null, timeout, cancellation).ConfigureAwait(false);
            steps.Done($"the staged {RingChangeWords.Of((RingChange)kind)} of {node}");
        }
    }
}
