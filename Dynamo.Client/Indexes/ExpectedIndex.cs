using Dynamo.Core.Errors;
using Dynamo.Core.Indexes;

namespace Dynamo.Client.Indexes;

/// <summary>An index as the program has declared it. The cluster may have another declaration under that name.</summary>
internal sealed record ExpectedIndex(string Bucket, string Name, IndexDeclaration Declaration)
{
    /// <exception cref="DynamoBadRequestException">The cluster's index would give other results.</exception>
    public void Require(IndexDeclaration actual)
    {
        if (IsServedBy(actual)) return;
        var reason = $"bucket {Bucket} has the index {Name} on {actual}, but this program declares it on "
            + $"{Declaration}: give the changed index a new name";
        throw DynamoBadRequestException.Of(new(reason, "index", Code: FailureCodes.NoIndex));
    }

    private bool IsServedBy(IndexDeclaration actual)
    {
        if (actual.Path != Declaration.Path || actual.IgnoresCase != Declaration.IgnoresCase) return false;
        // A program that declares no sort field relies on no order.
        if (Declaration.SortPath is null) return true;
        return actual.SortPath == Declaration.SortPath && actual.SortType == Declaration.SortType;
    }
}
