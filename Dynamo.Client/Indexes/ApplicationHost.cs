using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Indexes;

/// <summary>Works at full speed, and logs to the client's loggers.</summary>
internal sealed class ApplicationHost(DynamoClient client, IndexDefinition index) : IndexHost
{
    private readonly ILogger _log = client.Loggers.CreateLogger("Dynamo.Client.Indexes");

    public override void Retries(string reason) => _log.LogWarning("Index {Index} retries: {Reason}", index, reason);

    public override void CannotResume(string reason) =>
        _log.LogWarning("Index {Index} cannot resume: {Reason}", index, reason);

    public override void CannotRead(DynamoKey key, string reason) =>
        _log.LogWarning("Index {Index} cannot read {Key}: {Reason}", index, key, reason);
}
