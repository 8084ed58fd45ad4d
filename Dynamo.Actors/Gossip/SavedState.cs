using Dynamo.Actors.Settings;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;

namespace Dynamo.Actors.Gossip;

/// <summary>The cluster state saved in a node's store: a restarted node knows its cluster, and ring and buckets survive a stop of all nodes.</summary>
public static class SavedState
{
    private const string Name = "cluster";
    private const string MovesName = "moves";
    private const string LinksName = FormerName.SavedLinks;
    private const string SiteName = "site";
    private const string EntriesName = "entries";

    // The open moves for 0.5.0, before an upgrade or after a rollback.
    private const string ResizesName = "resizes";

    /// <exception cref="StoreException">The saved state is damaged. Starting without it could cost the node its ring, so the node does not start.</exception>
    public static ClusterState Load(IStorageEngine engine, DynamoSettings settings)
    {
        var state = Load(engine, settings, Name, StateCodec.ReadState) ?? ClusterState.Empty;
        state = Load(engine, settings, MovesName, (ref from) => MoveCodec.ReadInto(state, ref from)) ?? state;
        var links = Load(engine, settings, LinksName, LinkStateCodec.Read) ?? LinkState.Empty;
        state = state.With(settings.Storage.Rename is { } rename ? Renaming.Apply(links, rename.FormerName, settings.Cluster.Name) : links);
        state = state.With(Load(engine, settings, SiteName, SiteState.Read) ?? SiteState.Empty);
        state = state.With(Load(engine, settings, EntriesName, TaggedEntries.Read) ?? TaggedEntries.Empty);
        return Load(engine, settings, ResizesName, (ref from) => MoveCodec.ReadResizesInto(state, settings.Bucket, ref from)) ?? state;
    }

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
        entries.IsEmpty ? Task.CompletedTask : engine.SetMetaAsync(EntriesName, entries.ToBytes());

    public static Task SaveAsync(IStorageEngine engine, ClusterState state)
    {
        // The roll call precedes the ring: a new store with only the ring would look as if it had missed the call.
        var entries = SaveAsync(engine, state.Entries);
        // Moves first: after a crash they could not be derived from a state that has the new N already.
        Task[] moves = state.Moves.IsEmpty
            ? [] : [Save(ResizesName, MoveCodec.WriteResizes), Save(MovesName, MoveCodec.Write)];
        Task[] links = state.Links.IsEmpty ? [] : [Save(LinksName, (to, _) => LinkStateCodec.Write(to, state.Links))];
        // Marks precede the links: a bucket whose scope has widened must not look complete.
        Task[] site = state.Site.IsEmpty ? [] : [Save(SiteName, (to, _) => SiteState.Write(to, state.Site))];
        return Task.WhenAll([entries, .. moves, .. site, .. links, Save(Name, StateCodec.Write)]);

        Task Save(string name, Action<ByteWriter, ClusterState> write)
        {
            var to = new ByteWriter(1024);
            write(to, state);
            return engine.SetMetaAsync(name, to.ToArray());
        }
    }
}
