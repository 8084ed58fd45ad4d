using System.Text;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Access;

/// <summary>Each right includes those before it. The numbers are part of the format.</summary>
public enum AccessRight : byte
{
    /// <summary>The right of a revoked grant.</summary>
    None,
    Read,
    Write,
}

/// <summary>What a <see cref="Grant"/> covers. The numbers are part of the format.</summary>
public enum GrantScope : byte
{
    /// <summary>The bucket with the grant's name.</summary>
    Bucket,

    /// <summary>The buckets whose names start with the grant's name. An empty name covers all.</summary>
    Prefix,

    /// <summary>GET /metrics, whose labels name buckets. The grant's name is empty.</summary>
    Metrics,
}

/// <summary>A credential's right to some buckets (docs/operate/security.md#grants).</summary>
/// <param name="Credential"><c>token:NAME</c>, or <c>cert:ISSUER/NAME</c> with the CNs of issuer and subject.</param>
/// <param name="Name">The bucket's name, or the prefix.</param>
public sealed record Grant(string Credential, AccessRight Right, string Name, GrantScope Scope = GrantScope.Bucket)
{
    internal string Target => Scope switch
    {
        GrantScope.Bucket => $"bucket {Name}",
        GrantScope.Prefix => Name.Length == 0 ? "all buckets" : $"prefix {Name}",
        _ => "metrics",
    };

    /// <summary>As the audit log has it.</summary>
    public override string ToString() => Right == AccessRight.None
        ? $"revoke {Credential} on {Target}" : $"grant {Credential} {WordOf(Right)} on {Target}";

    /// <summary>The command that makes this grant.</summary>
    internal string Command => $"dynamo admin grant {ShellQuoting.Quote(Credential)} {WordOf(Right)} " + Scope switch
    {
        GrantScope.Bucket => $"--bucket {ShellQuoting.Quote(Name)}",
        GrantScope.Prefix => $"--prefix {ShellQuoting.Quote(Name)}",
        _ => "--metrics",
    };

    internal static string WordOf(AccessRight right) =>
        right switch { AccessRight.Write => "write", AccessRight.Read => "read", _ => "none" };

    internal string? WhyInvalid() => Credentials.WhyInvalid(Credential) ?? Scope switch
    {
        _ when !Enum.IsDefined(Right) || !Enum.IsDefined(Scope) => "the grant's right or scope is unknown",
        GrantScope.Bucket => StorageKey.WhyNotBucket(Name),
        GrantScope.Prefix when Encoding.UTF8.GetByteCount(Name) > StorageKey.MaxBucketBytes =>
            $"a prefix of bucket names must have at most {StorageKey.MaxBucketBytes} bytes",
        GrantScope.Metrics when Right == AccessRight.Write || Name.Length > 0 => "metrics can only be read, and have no name",
        _ => null,
    };
}
