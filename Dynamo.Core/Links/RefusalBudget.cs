namespace Dynamo.Core.Links;

/// <summary>
/// Keeps one pass from sending a backlog to a site that refuses it. Each bucket has a budget of its own, so a bucket without
/// a write quorum blocks no other.
/// </summary>
internal sealed class RefusalBudget
{
    private const long Allowance = 128 << 10;

    // Refused bytes less stored ones.
    private readonly Dictionary<string, long> _debts = [];

    public bool HasRefusals { get; private set; }

    public bool Allows(string bucket) => !HasRefusals || _debts.GetValueOrDefault(bucket) < Allowance;

    public void Count(string bucket, long bytes, bool isStored)
    {
        HasRefusals |= !isStored;
        if (HasRefusals) _debts[bucket] = _debts.GetValueOrDefault(bucket) + (isStored ? -bytes : bytes);
    }
}
