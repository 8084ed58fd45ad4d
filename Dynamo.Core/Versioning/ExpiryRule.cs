namespace Dynamo.Core.Versioning;

/// <summary>How a write's expiry depends on that of the live value which it replaces.</summary>
internal enum ExpiryRule
{
    /// <summary>The write's own expiry applies.</summary>
    Set,

    /// <summary>The present expiry stays.</summary>
    Keep,

    /// <summary>The later of the two applies, but a write without an expiry does not remove the present one.</summary>
    Extend,
}

internal static class ExpiryRules
{
    /// <summary>The expiry of the new value. All three times have one origin, and 0 means never.</summary>
    /// <param name="presentMs">Null: the key has no live value.</param>
    /// <param name="ownMs">From the write's TTL, or else from its bucket's.</param>
    public static long Choose(this ExpiryRule rule, long? presentMs, long ownMs)
    {
        if (rule == ExpiryRule.Set || presentMs is not { } present) return ownMs;
        if (rule == ExpiryRule.Keep || present == 0) return present;
        return Math.Max(present, ownMs);
    }
}
