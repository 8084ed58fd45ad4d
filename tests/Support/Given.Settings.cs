using Akka.Configuration;
using Dynamo.Actors.Background;
using Dynamo.Actors.Settings;
using Dynamo.Core.Background;

namespace Dynamo.Tests.Support;

internal static partial class Given
{
    public static DynamoSettings Settings(string hocon = "", string node = "n1") =>
        DynamoSettings.From(ConfigurationFactory.ParseString($"dynamo.node.name = \"{node}\"\ndynamo.request.coordinators = 1\n{hocon}"));

    /// <summary>The pace of a node whose requests are quick.</summary>
    public static BackgroundPace Pace() => new(target: TimeSpan.FromSeconds(1), moveRate: 100 << 20, () => IdleProcessors.Spare);
}
