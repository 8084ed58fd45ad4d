using Akka.Actor;
using Akka.TestKit;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.AntiEntropy;

internal static class BuiltTrees
{
    /// <summary>Waits until an anti-entropy actor answers with hashes: it does so only once its trees are built.</summary>
    public static void AwaitTrees(this TestKitBase test, IActorRef antiEntropy, int partition = 0, int? split = null) => test.AwaitAssert(
        () =>
        {
            IWireMessage request = new TreeNodes(partition, 0, [0]);
            antiEntropy.Tell(split is { } count ? new SplitTreeRequest(count, request) : request, test.TestActor);
            Assert.NotEmpty(test.ExpectMsg<TreeHashes>(Given.Long).Hashes);
        },
        Given.Long, Given.Often);
}
