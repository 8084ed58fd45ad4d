using Dynamo.Core.Ring;

namespace Dynamo.Actors.Telemetry;

/// <param name="InFlight">Requests that the node coordinates.</param>
/// <param name="Limit">Of the requests that it coordinates at a time.</param>
/// <param name="Queues">For each node, how many reads and writes wait for it or are under way to it.</param>
internal sealed record CoordinatorLoad(int InFlight, int Limit, IReadOnlyDictionary<NodeId, int> Queues);
