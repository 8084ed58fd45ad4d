namespace Dynamo.Actors.Node;

/// <summary>Tells a node where its program serves HTTP. Never leaves the process.</summary>
/// <param name="Address">As other machines can reach it: http://host:port.</param>
internal sealed record ServesHttp(string Address);
