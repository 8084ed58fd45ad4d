namespace Dynamo.Core.Quorum;

internal enum Verdict
{
    Pending,
    Met,

    /// <summary>Too few participants are left that could still answer.</summary>
    Unreachable,
}
