namespace Dynamo.Tests.Support;

/// <summary>Tests that measure the memory of the whole process, or need the whole machine: no other test runs beside them.</summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
