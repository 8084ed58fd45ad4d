using System.Globalization;
using System.IO.Hashing;
using System.Text;
using Dynamo.Core.Errors;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Indexes;

/// <summary>One state of a declared index. Each change of the declaration, and a drop, begins a generation.</summary>
internal sealed record IndexGeneration(string Bucket, string Name, Register Register)
{
    public const string RegisterPrefix = "index:";
    public const int MaxNameLength = 64;

    /// <summary>Starts every <see cref="Label"/>. The version of an index by a C# function is a number.</summary>
    public const char LabelStart = '@';

    private const int FollowerCount = 2;

    /// <inheritdoc cref="IndexDeclaration.Decode" path="/returns"/>
    public IndexDeclaration? Declaration => IndexDeclaration.Decode(Register.Value);

    /// <summary>Part of every entry's key. The hash separates concurrent declarations that got the same version.</summary>
    public string Label => $"{LabelStart}{Register.Version}-{HashOf(Register.Value):x16}";

    public static IndexGeneration Of(ClusterState state, string bucket, string name) =>
        new(bucket, name, state.BucketTable[bucket].Registers[RegisterPrefix + name]);

    /// <summary>Includes the dropped indexes.</summary>
    public static IEnumerable<IndexGeneration> AllIn(ClusterState state) =>
        from named in state.BucketTable.Registers
        where named.Name.StartsWith(RegisterPrefix, StringComparison.Ordinal)
        select new IndexGeneration(named.Bucket, named.Name[RegisterPrefix.Length..], named.Register);

    public static IEnumerable<IndexGeneration> DeclaredIn(ClusterState state) =>
        AllIn(state).Where(index => index.Declaration is not null);

    public static IEnumerable<IndexGeneration> DeclaredIn(ClusterState state, string bucket) =>
        from register in state.BucketTable[bucket].Registers.ByName
        where register.Key.StartsWith(RegisterPrefix, StringComparison.Ordinal)
        let index = new IndexGeneration(bucket, register.Key[RegisterPrefix.Length..], register.Value)
        where index.Declaration is not null
        select index;

    public static Violation? ValidateNames(string bucket, string name) =>
        StorageKey.WhyNotBucket(bucket) is { } reason ? new(reason, "bucket")
        : name is { Length: <= MaxNameLength } and [not '.', ..]
            && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.') ? null
        : new($"the name of an index must be 1 to {MaxNameLength} of a-z, A-Z, 0-9, '-', '_' and '.', and not begin with '.'",
            "index");

    /// <summary>
    /// The register that tells lookups that the index is complete in a site. Its value is the <see cref="Label"/>, the origin and
    /// the fill for which that holds. A version without a value makes the owners of slices resume at the saved checkpoint.
    /// </summary>
    public string BuiltRegister(string site) => $"built:{Name}:{Uri.EscapeDataString(site)}";

    public Violation Missing() => new($"bucket {Bucket} has no index called {Name}", "index", Code: FailureCodes.NoIndex);

    /// <summary>
    /// Only lower versions are retired, so a node with an outdated state deletes no entry that is in use.
    /// </summary>
    public bool Retires(string label) => label.Split('-') is [[LabelStart, .. var digits], _]
        && long.TryParse(digits, CultureInfo.InvariantCulture, out var version) && version < Register.Version;

    /// <summary>
    /// The nodes that keep the index's cursor, by rendezvous hashing over those that seem up. Views need not agree: the
    /// first running node is first in its own view once it has noticed the failures, and further followers only repeat
    /// writes. A bucket's indexes have the same two, so one request gathers their progress.
    /// </summary>
    public NodeId[] Followers(ClusterView view) =>
    [
        .. view.State.RingMembers.Where(view.IsHealthy)
            .OrderBy(node => HashOf($"{node} {Bucket}"))
            .Take(FollowerCount),
    ];

    private static ulong HashOf(string text) => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(text));
}
