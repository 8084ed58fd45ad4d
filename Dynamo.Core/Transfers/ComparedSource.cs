using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Transfers;

/// <summary>The end of a fill's comparison with one source.</summary>
/// <param name="Gaps">The source's own gaps during the comparison.</param>
/// <param name="Reason">For the operator, unless the result is <see cref="Comparison.Equal"/>.</param>
internal sealed record ComparedSource(Comparison Result, StoreGaps Gaps, string Reason = "")
{
    public static ComparedSource Failed(string reason) => new(Comparison.Failed, StoreGaps.None, reason);
}
