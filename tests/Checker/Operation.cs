using System.Text;
using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;

namespace Dynamo.Tests.Checker;

public enum Verb
{
    Get,
    Put,
    Delete,

    /// <summary>Reads the context and puts, in one call.</summary>
    Overwrite,

    /// <summary>Reads the context and deletes, in one call. Denied if the key has no value.</summary>
    Remove,
    PutIfAbsent,

    /// <summary>HTTP's <c>If-Match: *</c>.</summary>
    PutIfPresent,
    PutIfUnchanged,
    DeleteIfUnchanged,

    /// <summary>Increments a counter, adds to a set, assigns a register, turns a flag on, or all four in a map.</summary>
    Update,

    /// <summary>Removes an element from a set or the fields from a map, or turns a flag off.</summary>
    Retract,
    List,
    Query,

    /// <summary>One enumeration of a feed. It succeeds with its first page.</summary>
    Watch,
    Drop,
    SetTtl,
    SetQuorum,
}

public enum KeyKind { Siblings, LastWrite, Counter, Set, Register, Flag, Map }

public enum Ending
{
    /// <summary>The request failed, and may take effect at any later time.</summary>
    Unknown,
    Ok,

    /// <summary>The store said that the condition is false.</summary>
    Denied,

    /// <summary>The request failed, and the store said that nothing was written.</summary>
    NoEffect,

    /// <summary>The request required a linearizable bucket, and an ordinary one has refused it, as it must.</summary>
    Misdirected,
}

/// <param name="Name">Empty for an operation on the whole bucket. A slash separates an item's collection and sort key.</param>
public sealed record Key(string Bucket, string Name, KeyKind Kind = KeyKind.Siblings)
{
    public bool IsTyped => Kind >= KeyKind.Counter;

    /// <summary>The name without a sort key.</summary>
    public string Collection => Name.Split('/')[0];

    /// <summary>Null: the key is no item.</summary>
    public string? Sort => Name.Split('/') is [_, var sort] ? sort : null;

    public DynamoKey ForClient => new(Collection, Bucket) { Sort = Sort is null ? default(DynamoSortKey?) : Sort };

    internal StorageKey Stored => StorageKey.Of(Bucket, Encoding.UTF8.GetBytes(Collection), Encoding.UTF8.GetBytes(Sort ?? ""));

    public static string NameOf(DynamoKey key) =>
        Encoding.UTF8.GetString(key.Bytes.Span) + (key.Sort is { } sort ? $"/{sort}" : "");

    public override string ToString() => $"{Bucket}/{Name}";
}

/// <summary>The items that a query asks for.</summary>
/// <param name="From">Inclusive; null: no lower bound.</param>
/// <param name="Below">Exclusive; null: no upper bound.</param>
public sealed record Selection(string Collection, string? From = null, string? Below = null, bool IsDescending = false,
    int PageSize = 100)
{
    public bool Contains(Key key) => key.Collection == Collection && key.Sort is { } sort
        && string.CompareOrdinal(sort, From) >= 0 && (Below is null || string.CompareOrdinal(sort, Below) < 0);
}

/// <summary>One request and its response, as the client saw them. Times are seconds since the start of the run.</summary>
public sealed class Operation(Verb verb, Key key)
{
    public Verb Verb => verb;

    public Key Key => key;

    /// <summary>Numbers the writes of a key from 1. The written value contains the number.</summary>
    public int Number { get; set; }

    public double Start { get; set; }

    public double End { get; set; }

    /// <summary>The get that gave a write its context.</summary>
    public Operation? Basis { get; init; }

    /// <summary>The writes that the context has seen, or the element that a set loses.</summary>
    public IReadOnlyList<int> Saw { get; init; } = [];

    /// <summary>Seconds; infinity: never; null: the bucket's TTL applies.</summary>
    public double? Ttl { get; init; }

    public bool KeepsTtl { get; init; }

    /// <summary>The request's own quorum, or the bucket's new one.</summary>
    public QuorumRules Quorum { get; set; } = QuorumRules.Default;

    /// <summary>The client or a bulk call has sent the write a second time, so it may take effect twice.</summary>
    public bool MayRepeat { get; set; }

    /// <summary>The data centre that got the request; null: there is only one.</summary>
    public Site? Site { get; set; }

    public DatacenterWait WaitFor { get; set; }

    /// <summary>The other data centres on a write's receipt.</summary>
    public IReadOnlyList<string> Reached { get; set; } = [];

    public int? Session { get; set; }

    /// <summary>A get or listing asks to be served without its quorum too.</summary>
    public bool AllowsStale { get; init; }

    public bool RequiresLinearizable { get; init; }

    /// <summary>A restore's write, whose condition still holds once the value that it saw has expired.</summary>
    public bool IgnoresExpiry { get; init; }

    /// <summary>The response said that it may lack acknowledged writes.</summary>
    public bool MayBeStale { get; set; }

    public bool IsInBatch { get; init; }

    /// <summary>An overwrite or removal in a bulk call, whose start and end it shares. No other call writes its key.</summary>
    public bool IsInBulk { get; init; }

    /// <summary>
    /// An export's listing of all buckets, each under its own R, judged for this bucket. It may name deleted keys.
    /// </summary>
    public bool SpansBuckets { get; init; }

    /// <summary>A read after all faults have healed and the replicas have converged.</summary>
    public bool IsFinal { get; init; }

    /// <summary>Bytes added to the value.</summary>
    public int Padding { get; init; }

    public Ending Ending { get; set; }

    public string? Error { get; set; }

    /// <summary>The context that a get returned, or that the client library got for a write.</summary>
    public string Context { get; set; } = "";

    /// <summary>The writes that a get showed; -1 for a value that fits no write. A flag that is on shows 0.</summary>
    public IReadOnlyList<int> Shown { get; set; } = [];

    /// <summary>A map shows only some fields of an update.</summary>
    public bool IsTorn { get; set; }

    /// <summary>The remaining TTL of a data type in seconds, if a get returned one.</summary>
    public double? TtlShown { get; set; }

    /// <summary>The keys of a listing, or the nodes that an admin command did not reach.</summary>
    public IReadOnlyList<string> Names { get; set; } = [];

    /// <summary>Of a query, whose key has an empty name.</summary>
    public Selection? Selection { get; init; }

    /// <summary>The results of a query, in order; see <see cref="AddItem"/>.</summary>
    public List<Operation> Items { get; } = [];

    /// <summary>The primaries on a write's receipt.</summary>
    public int Primaries { get; set; }

    /// <summary>A write's DW.</summary>
    public int SyncsNeeded { get; set; }

    /// <summary>The nodes on a write's receipt that have synced it.</summary>
    public int Syncs { get; set; }

    /// <summary>When every member was seen to have a change of a bucket's quorum.</summary>
    public double KnownToAllAt { get; set; } = double.PositiveInfinity;

    /// <summary>
    /// The primary that checked a condition, or that coordinated the write of a data type; null: a fallback did, or the
    /// endpoint does not tell.
    /// </summary>
    public NodeId? CheckedBy { get; set; }

    public bool IsOk => Ending == Ending.Ok;

    public bool MayHaveEffect => Ending is Ending.Ok or Ending.Unknown;

    public bool IsDelete => verb is Verb.Delete or Verb.Remove or Verb.DeleteIfUnchanged or Verb.Drop;

    public bool AddsValue => verb
        is Verb.Put or Verb.Overwrite or Verb.PutIfAbsent or Verb.PutIfPresent or Verb.PutIfUnchanged or Verb.Update;

    public bool IsWrite => AddsValue || IsDelete || verb == Verb.Retract;

    /// <summary>
    /// The ending for the code not-linearizable, which is a failure like any other in the linearizable bucket.
    /// </summary>
    public Ending EndingIfNotLinearizable => key.Bucket == Workload.Registers ? Ending.NoEffect : Ending.Misdirected;

    /// <summary>Both writes are of one key and bulk call, and this one comes later in the stream.</summary>
    public bool Follows(Operation write) => IsInBulk && write.IsInBulk && Number > write.Number;

    /// <summary>Each data centre numbers its own sessions.</summary>
    public bool SharesSession(Operation other) => Session is not null && Session == other.Session && Site == other.Site;

    /// <returns>The query's read of one item, in which the endpoint records the values and the context.</returns>
    public Operation AddItem(string sort)
    {
        Items.Add(ReadOf(Workload.KeyOf(key.Bucket, $"{Selection!.Collection}/{sort}")));
        return Items[^1];
    }

    /// <summary>The query as a read of one key, which shows nothing so far.</summary>
    public Operation ReadOf(Key item) => new(verb, item)
    {
        Start = Start,
        End = End,
        Quorum = Quorum,
        Site = Site,
        AllowsStale = AllowsStale,
        MayBeStale = MayBeStale,
        Ending = Ending.Ok,
    };

    public override string ToString() =>
        $"{Site} ".TrimStart()
        + $"{(IsFinal ? "final " : "")}{(SpansBuckets ? "one-pass " : "")}"
        + $"{verb} {key}{(Number > 0 ? $" #{Number}" : "")} {Start:0.000}-{End:0.000} s {Ending}"
        + $" (r {Quorum.R}/{Quorum.PR}, on {Primaries} of {Quorum.N})" + (Ttl is null ? "" : $" ttl {Ttl}")
        + (Saw.Count > 0 ? $" saw {string.Join(',', Saw)}" : "") + (MayRepeat ? " resends" : "") + (MayBeStale ? " stale" : "")
        + (Reached.Count > 0 ? $" reached {string.Join(',', Reached)}" : "")
        + (Selection is null ? "" : $" {Selection} [{string.Join(' ', Items.Select(item => item.Key.Sort))}]")
        + (verb is Verb.Get or Verb.Query && IsOk ? $" shows [{string.Join(',', Shown)}]" : "")
        + $" {string.Join(',', Names)}{Error}".TrimEnd();
}
