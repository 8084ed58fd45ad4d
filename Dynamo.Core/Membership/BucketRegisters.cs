using System.Collections.Immutable;

namespace Dynamo.Core.Membership;

/// <summary>
/// A last-write-wins register: the higher version wins, then the greater value. Version 0 means never set.
/// </summary>
internal sealed record Register(long Version, string Value)
{
    public static readonly Register Unset = new(0, "");

    public bool Follows(Register other) =>
        Version != other.Version ? Version > other.Version : string.CompareOrdinal(Value, other.Value) > 0;

    /// <summary>
    /// Versions follow the clock, so the later of two sites' changes wins and a rebuilt cluster repeats none.
    /// </summary>
    public Register Next(string value, long nowMs) => new(Math.Max(Version + 1, nowMs), value);
}

/// <summary>
/// The extensible part of a bucket's state. It reaches applications and linked sites, and a node
/// also relays the registers that only a later release knows.
/// </summary>
/// <param name="ByName">A name has no spaces.</param>
internal sealed record BucketRegisters(ImmutableSortedDictionary<string, Register> ByName)
{
    public static readonly BucketRegisters Empty =
        new(ImmutableSortedDictionary.Create<string, Register>(StringComparer.Ordinal));

    public Register this[string name] => ByName.GetValueOrDefault(name, Register.Unset);

    public BucketRegisters With(string name, Register register) =>
        register.Follows(this[name]) ? new(ByName.SetItem(name, register)) : this;

    public BucketRegisters Merge(BucketRegisters other) =>
        other.ByName.Aggregate(this, (merged, entry) => merged.With(entry.Key, entry.Value));

    public bool Equals(BucketRegisters? other) =>
        other is not null && (ByName == other.ByName || ByName.SequenceEqual(other.ByName));

    public override int GetHashCode() => ByName.Count;
}

/// <summary>One of the <see cref="BucketRegisters"/>, with its place.</summary>
internal sealed record NamedRegister(string Bucket, string Name, Register Register);
