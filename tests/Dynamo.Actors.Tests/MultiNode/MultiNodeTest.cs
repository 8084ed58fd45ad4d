namespace Dynamo.Actors.Tests.MultiNode;

/// <summary>A scenario with whole nodes and the real client.</summary>
public abstract class MultiNodeTest : Akka.TestKit.Xunit2.TestKit
{
    protected static readonly TimeSpan Limit = TimeSpan.FromSeconds(40);
}
