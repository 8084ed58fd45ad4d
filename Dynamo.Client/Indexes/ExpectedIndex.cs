using Dynamo.Client.Typed;
using Dynamo.Core.Errors;
using Dynamo.Core.Indexes;

namespace Dynamo.Client.Indexes;

/// <summary>An index as the program has declared it. The cluster may have another declaration under that name.</summary>
internal sealed record ExpectedIndex(string Bucket, string Name, IndexDeclaration Declaration, StoredNames? Names)
{
    /// <exception cref="DynamoBadRequestException">The cluster's index would give other results.</exception>
    public void Require(IndexDeclaration actual)
    {
        if (WhyRefused(actual) is not { } reason) return;
        throw DynamoBadRequestException.Of(new(reason, "index", Code: FailureCodes.NoIndex));
    }

    /// <returns>Why a lookup in the cluster's index fails; null: that index gives the declared results.</returns>
    public string? WhyRefused(IndexDeclaration actual)
    {
        if (IsServedBy(actual)) return null;
        return $"bucket {Bucket} has the index {Name} on {actual}, but this program declares it on "
            + $"{Declaration}: correct the program's declaration, or give a changed index a new name";
    }

    private bool IsServedBy(IndexDeclaration actual)
    {
        if (!IsSameField(Declaration.Path, actual.Path) || actual.IgnoresCase != Declaration.IgnoresCase) return false;
        // A program that declares no sort field relies on no order.
        if (Declaration.SortPath is null) return true;
        return IsSameField(Declaration.SortPath, actual.SortPath) && Declaration.SortType == actual.SortType;
    }

    // An operator may have given the index the spelling under which the codec stores the declared member.
    private bool IsSameField(string declared, string? actual) =>
        actual == declared || (actual is not null && actual == Names?.Respell(declared));
}
