namespace Dynamo.Core.Buckets;

/// <summary>Whether a bucket allows stale reads. Of two choices the higher version wins.</summary>
/// <param name="Version">Odd: on. Even: off. 0: no operator has chosen.</param>
internal readonly record struct StaleChoice(long Version)
{
    public bool IsAllowed => Version % 2 == 1;

    /// <summary>A first "off" is recorded too, so that a restore or a marked disk leaves it alone.</summary>
    public StaleChoice With(bool isAllowed)
    {
        if (Version == 0) return new(isAllowed ? 1 : 2);
        return isAllowed == IsAllowed ? this : new(Version + 1);
    }

    public StaleChoice Merge(StaleChoice other) => Version >= other.Version ? this : other;
}
