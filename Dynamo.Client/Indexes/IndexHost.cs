namespace Dynamo.Client.Indexes;

/// <summary>The process that maintains an index: an application, or a node, whose requests take precedence.</summary>
internal abstract class IndexHost
{
    /// <summary>For a follower's memory of recent events, and as much again for their entries.</summary>
    public virtual long MemoryBytes => 16 << 20;

    /// <summary>The speed of builds and sweeps, above 0 and up to 1.</summary>
    public virtual double Share => 1;

    public abstract void Retries(string reason);

    public abstract void CannotResume(string reason);

    public abstract void CannotRead(DynamoKey key, string reason);

    /// <summary>The pause after a step of a build or a sweep.</summary>
    public Task YieldAsync(DynamoClient client, TimeSpan stepBegan, CancellationToken stop) =>
        Share is < 1 and var share ? client.PauseAsync((client.Now - stepBegan) * (1 - share), stop) : Task.CompletedTask;
}
