using Dynamo.Actors.Settings;
using Dynamo.Core.Disasters;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Migration;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;

namespace Dynamo.Actors.Gossip;

/// <summary>The cluster state saved in a node's store: a restarted node knows its cluster, and ring and buckets survive a stop of all nodes.</summary>
internal static class SavedState
{
    private const string Name = "cluster";

    /// <exception cref="StoreException">The saved state is damaged. Starting without it could cost the node its ring, so the node does not start.</exception>
    public static ClusterState Load(IStorageEngine engine, DynamoSettings settings)
    {
        var state = Load(engine, settings, Name, StateCodec.ReadState) ?? ClusterState.Empty;
        foreach (var section in SectionCodec.All)
        {
            if (Load(engine, settings, section.Name, (ref from) => section.ReadInto(ClusterState.Empty, ref from)) is { } part)
                state = state.Merge(part);
        }
        if (settings.Storage.Rename is { } rename)
            state = state with { Links = Renaming.Apply(state.Links, rename.FormerName, settings.Cluster.Name) };
        var resized = Load(
            engine, settings, StateMigration.ResizesName,
            (ref from) => StateMigration.ReadResizesInto(state, settings.Bucket, ref from));
        return StateMigration.Apply(resized ?? state, settings.Node.Id, FactsOf(engine));
    }

    /// <summary>The <see cref="WaitingRow"/> once the store has a cluster.</summary>
    public static byte[] JoinedBy(IStorageEngine engine)
    {
        var to = new ByteWriter();
        to.Fixed64(engine.Store.Value);
        return to.ToArray();
    }

    public static StoreFacts FactsOf(IStorageEngine engine) =>
        new(engine.Store, engine.Gaps, engine.IsVolatile, engine.IsCopy, engine.SetAside > 0);

    internal static T? Load<T>(IStorageEngine engine, DynamoSettings settings, string name, ItemReader<T> read)
    {
        if (engine.GetMeta(name) is not { } saved) return default;
        var from = new ByteReader(saved);
        try
        {
            var state = read(ref from);
            from.End();
            return state;
        }
        catch (MalformedBytesException e)
        {
            throw new StoreException(
                $"the cluster state that node {settings.Node.Id} saved in its {engine.Name} store ({settings.Storage.Sqlite.DataDir}) is damaged: {e.Message}. It was left "
                + "as it is; move the folder away and start the node empty under the same name, and its peers will refill it", e);
        }
    }

    internal static Task SaveAsync(IStorageEngine engine, TaggedEntries entries) =>
        entries.IsEmpty ? Task.CompletedTask : engine.SetMetaAsync(SectionCodec.EntriesName, entries.ToBytes());

    public static Task SaveAsync(IStorageEngine engine, ClusterState state)
    {
        // A crash may keep only the first writes. Moves cannot be derived from a state that has the new N already, a ring
        // without its roll call looks like a missed call, and a wider scope without its site marks looks complete.
        // An empty section is written too, since the store of a copy may have that of another cluster.
        var sections = Enumerable.Reverse(SectionCodec.All);
        List<Task> writes = [.. sections.Select(section => Save(section.Name, section.Write)), Save(Name, StateCodec.Write)];
        // The state replaces these rows, so they go last. They are not read first, since a slow disk must not stall gossip.
        writes.Add(engine.SetMetaAsync(StateMigration.ResizesName, StateMigration.NoResizes));
        writes.Add(engine.SetMetaAsync(WaitingRow.Name, JoinedBy(engine)));
        return Task.WhenAll(writes);

        Task Save(string name, Action<ByteWriter, ClusterState> write)
        {
            var to = new ByteWriter(1024);
            write(to, state);
            return engine.SetMetaAsync(name, to.ToArray());
        }
    }
}
