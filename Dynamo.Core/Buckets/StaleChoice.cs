namespace Dynamo.Core.Buckets;

/// <summary>Whether a bucket allows stale reads. Of two choices the higher version wins.</summary>
/// <param name="Version">The number of times that an operator has switched the choice, starting from "off".</param>
internal readonly record struct StaleChoice(long Version)
{
    public bool IsAllowed => Version % 2 == 1;

    public StaleChoice Switched() => new(Version + 1);

    public StaleChoice Merge(StaleChoice other) => Version >= other.Version ? this : other;
}
