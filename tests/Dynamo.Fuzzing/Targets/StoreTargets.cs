using System.Collections.Immutable;
using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Buckets;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;
using Dynamo.Protocol.Tests;

namespace Dynamo.Fuzzing.Targets;

/// <summary>What lies in a node's store.</summary>
internal static class StoreTargets
{
    private const int Partitions = 256;
    private const long Commit = 300;
    private static readonly Dot First = new(new Tenure(new StoreId(1), 1), 1);
    private static readonly Dot Next = new(new Tenure(new StoreId(2), 7), 300);

    private static readonly DataOperation[] Operations =
    [
        new DataOperation.Add(5), new DataOperation.Change([ByteString.Of("a")], [ByteString.Of("b")]), new DataOperation.Assign("x"u8.ToArray()), new DataOperation.Switch(true),
        new DataOperation.Fields([new FieldUpdate(new Field("n", DataKind.Counter), new DataOperation.Add(1)), new FieldUpdate(new Field("s", DataKind.Set), new DataOperation.Change([ByteString.Of("a")], []))], []),
    ];

    /// <summary>The record of a key.</summary>
    public static readonly Target Records = new("records", Decode((ref from) =>
    {
        var record = VersionCodec.ReadRecord(ref from);
        return () =>
        {
            Target.Demand(Again(record, VersionCodec.Write, VersionCodec.ReadRecord).Equals(record), "a record that was written again is another one");
            var known = SampleSets().First();
            var merged = known.Merge(record.Versions);
            Target.Demand(merged.Merge(record.Versions).Equals(merged), "a second merge changes something");
            _ = record.Versions.Merge(known, ConflictMode.LastWriteWins);
            _ = record.IsBehind(known.Clock, new StoreId(1), 1);
            _ = TypedSiblings.Of(record.Versions, nowMs: 1);
        };
    }), () => SampleSets().Select(set => Written(new Record(7, set), VersionCodec.Write)));

    /// <summary>A value of a data type, as a sibling holds it. Any client can put one there: a value's bytes are its own.</summary>
    public static readonly Target Data = new("data-types", input =>
    {
        DataValue value;
        try
        {
            value = DataValue.Decode(input);
        }
        catch (MalformedBytesException)
        {
            return null;
        }
        return () =>
        {
            Target.Demand(DataValue.Decode(value.Encoded()).Encoded().AsSpan().SequenceEqual(value.Encoded()), "a value that was written again is another one");
            _ = value.View;
            _ = value.Merge(value).View;
            _ = value.Merge(DataValue.Empty(value.Kind)).View;
            try
            {
                _ = value.Apply(Operations.Single(o => o.Kind == value.Kind), new DataWrite(Next, 7, 1)).View;
            }
            catch (BadOperationException)
            {
                // A counter at its limit.
            }
        };
    }, () => Operations.Select(o => DataValue.Empty(o.Kind).Apply(o, new DataWrite(First, 1, 1)).Merge(DataValue.Empty(o.Kind).Apply(o, new DataWrite(Next, 2, 2))).Encoded()));

    /// <summary>The hash trees that a stopped node saved.</summary>
    public static readonly Target Trees = new("trees", input =>
    {
        if (ForestCodec.Load(input, Partitions, Commit) is not { } forest) return null;
        return () =>
        {
            var saved = ForestCodec.Save(forest, Commit);
            var again = ForestCodec.Load(saved, Partitions, Commit);
            Target.Demand(again is not null && Enumerable.Range(0, Partitions).All(p => again.RootOf(p) == forest.RootOf(p)), "trees that were saved again are others");
        };
    }, SeedsOfTrees)
    {
        // Each tree has all its leaves in memory: 16^depth of them.
        FreeBytes = 20 << 20,
    };

    /// <summary>The state of the cluster, as gossip brings it too.</summary>
    public static readonly Target States = new("states", Decode((ref from) =>
    {
        var state = StateCodec.ReadState(ref from);
        return () =>
        {
            Target.Demand(Again(state, StateCodec.Write, StateCodec.ReadState).Equals(state), "a state that was written again is another one");
            var known = SampleStates().First();
            var merged = known.Merge(state);
            Target.Demand(merged.Merge(state).Equals(merged), "a second merge changes something");
            _ = merged.Staged.Count() + merged.Present.Count() + merged.UnawareOfChange.Count();
        };
    }), () => SampleStates().Select(state => Written(state, StateCodec.Write)));

    private delegate Action? Reading(ref ByteReader from);

    private static IEnumerable<VersionSet> SampleSets() => Samples.All.Values.OfType<WriteBatch>().SelectMany(b => b.Items).Select(i => i.Set);

    private static IEnumerable<ClusterState> SampleStates() => Samples.All.Values.OfType<GossipDelta>().Select(d => d.Difference).Append(ClusterState.Empty);

    private static IEnumerable<byte[]> SeedsOfTrees()
    {
        var forest = new Forest(Partitions);
        forest.Scanned([.. Enumerable.Range(0, 100).Select(i => StorageKey.Of($"{i}")).Order(Comparer<StorageKey>.Create(StorageKey.Compare)).Select(k => (k, VersionCodec.Digest(k, SampleSets().First())))]);
        yield return ForestCodec.Save(forest, Commit);
        yield return ForestCodec.Save(new Forest(Partitions), Commit);
    }

    private static Func<byte[], Action?> Decode(Reading read) => input =>
    {
        var from = new ByteReader(input);
        try
        {
            var check = read(ref from);
            from.End();
            return check;
        }
        catch (MalformedBytesException)
        {
            return null;
        }
    };

    private static byte[] Written<T>(T value, Action<ByteWriter, T> write)
    {
        var to = new ByteWriter();
        write(to, value);
        return to.ToArray();
    }

    private static T Again<T>(T value, Action<ByteWriter, T> write, ItemReader<T> read)
    {
        var from = new ByteReader(Written(value, write));
        var again = read(ref from);
        from.End();
        return again;
    }
}
