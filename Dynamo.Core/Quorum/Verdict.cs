namespace Dynamo.Core.Quorum;

[EditorBrowsable(EditorBrowsableState.Never)]
public enum Verdict
{
    Pending,
    Met,

    /// <summary>Too few participants are left that could still answer.</summary>
    Unreachable,
}
