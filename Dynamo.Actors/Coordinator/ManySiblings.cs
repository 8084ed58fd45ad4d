namespace Dynamo.Actors.Coordinator;

/// <summary>Tells the node that a put left a key with more siblings than its bucket's warn-siblings.</summary>
internal sealed record ManySiblings(string Bucket, int Limit);
