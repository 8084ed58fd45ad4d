namespace Dynamo.Persistence.Store;

/// <summary>Another writer has used the persistence id, so the actor's state is outdated.</summary>
internal sealed class WriterConflictException(string id, string reason)
    : InvalidOperationException($"conflict in '{id}': {reason}; the actor must recover again");
