using Dynamo.Client.Typed;
using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Ring;

namespace Dynamo.Client.Schema;

/// <summary>
/// The options of a bucket that a program's code relies on. Those that it leaves out are not checked.
/// </summary>
public sealed class BucketNeeds
{
    /// <summary>The bucket is linearizable. Every request of the injected typed bucket then requires that.</summary>
    public bool Linearizable { get; init; }

    /// <summary>The bucket's conflict mode. Data types and conflict resolvers need siblings.</summary>
    /// <remarks>
    /// If siblings are declared, the injected typed bucket refuses writes while the bucket is last-write-wins. A
    /// linearizable bucket meets this need only if <see cref="Linearizable"/> is declared too.
    /// </remarks>
    public ConflictMode? Conflicts { get; init; }

    /// <summary>The bucket has a change feed with at least this retention, from 10 seconds to 365 days.</summary>
    public TimeSpan? Feed { get; init; }

    /// <summary>The indexes that the cluster keeps, by name. A path has the stored names, such as camelCase ones.</summary>
    /// <remarks>A lookup through the injected typed bucket fails if the cluster's index would give other results.</remarks>
    public IDictionary<string, IndexDeclaration> Indexes { get; } =
        new SortedDictionary<string, IndexDeclaration>(StringComparer.Ordinal);

    internal long? FeedMs => (long?)Feed?.TotalMilliseconds;

    /// <returns>Null: some cluster can meet these needs.</returns>
    internal string? WhyInvalid(string bucket)
    {
        if (StorageKey.WhyNotBucket(bucket) is { } invalid) return invalid;
        if (Conflicts is { } mode && !Enum.IsDefined(mode)) return $"{mode} is not a conflict mode";
        if (Linearizable && Conflicts == ConflictMode.LastWriteWins)
            return "a linearizable bucket cannot be last-write-wins";
        if (FeedMs is < FeedRules.MinRetentionMs or > FeedRules.MaxRetentionMs)
            return "the retention of a feed must be from 10 seconds to 365 days";
        foreach (var (name, declaration) in Indexes)
        {
            if (declaration is null) return $"the index {name} has no declaration";
            if ((IndexGeneration.ValidateNames(bucket, name) ?? declaration.Validate()) is { } bad) return bad.Reason;
        }
        return null;
    }
}

/// <summary>One call of AddDynamoBucket.</summary>
/// <param name="Name">The bucket's name.</param>
/// <param name="Needs">Valid.</param>
/// <param name="ValueType">Null: no typed bucket is registered.</param>
/// <param name="StoredNames">Null: the bucket does not use the document codec.</param>
internal sealed record DeclaredBucket(string Name, BucketNeeds Needs, Type? ValueType, StoredNames? StoredNames)
{
    /// <summary>The typed bucket was given no resolver, not even one that refuses.</summary>
    public bool LacksResolver { get; init; }
}
