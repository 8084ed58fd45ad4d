using Xunit.Abstractions;

[assembly: TestCollectionOrderer("Dynamo.Simulation.Tests.MutationsFirst", "Dynamo.Simulation.Tests")]

namespace Dynamo.Simulation.Tests;

/// <summary>The cases of a class run one at a time. Started late, the longest class would leave a core idle.</summary>
public sealed class MutationsFirst : ITestCollectionOrderer
{
    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderByDescending(collection =>
            collection.DisplayName.EndsWith(typeof(MutationTests).FullName!, StringComparison.Ordinal));
}
