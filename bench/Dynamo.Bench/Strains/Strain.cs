using Dynamo.Bench.Compare;
using Dynamo.Bench.Load;

namespace Dynamo.Bench.Strains;

/// <summary>Something that a cluster should hardly feel. It comes and goes while the load stays the same.</summary>
/// <param name="id">Its name in `--only`.</param>
/// <param name="name">Its name in the table.</param>
internal abstract class Strain(string id, string name)
{
    public string Id { get; } = id;

    public string Name { get; } = name;

    public virtual Task BeginAsync(Peer nodes) => Task.CompletedTask;

    public virtual Task EndAsync(Peer nodes) => Task.CompletedTask;

    /// <summary>What the strain itself has achieved since it began, as a short text; empty: it asks for nothing.</summary>
    public virtual string Achieved => "";

    /// <summary>The load while the strain is there.</summary>
    public virtual LoadOrder Order(LoadOrder usual) => usual;
}

/// <summary>All requests are for one key.</summary>
internal sealed class HotKey() : Strain("hot-key", "one hot key")
{
    public override LoadOrder Order(LoadOrder usual) => usual with { IsHot = true };
}
