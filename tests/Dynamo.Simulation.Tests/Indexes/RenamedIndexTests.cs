using Dynamo.Backup;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;
using Dynamo.Core.Indexes;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.Feeds;
using Dynamo.Simulation.Tests.World;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Indexes;

/// <summary>The index entries of a cluster that is renamed from "sim" to "north".</summary>
public sealed class RenamedIndexTests
{
    private const int Records = 10;
    private const string FormerBucket = "indexes.sim";

    [Fact]
    [Trait("Level", "Soak")]
    public void The_former_entries_go_from_every_node_also_after_the_setting_is_removed() => Run(s =>
    {
        Fill(s);
        var note = new DynamoKey("a note", FormerBucket);
        s.Cluster.Finish(s.Client.OverwriteAsync(note, new byte[1]));

        Restart(s, "name = north, former-name = sim", seconds: 2);
        Assert.All(s.Nodes, node => Assert.True(KeysOf(node).Length > Records));
        Restart(s, "name = north");

        Assert.All(s.Nodes, node => Assert.Equal([note.ToStorageKey()], KeysOf(node)));
        Assert.Equal(Records, CountMatches(s));
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void A_cluster_that_takes_its_former_name_again_trusts_no_cursor_whose_entries_are_deleted() => Run(s =>
    {
        Fill(s);
        var cursors = s.Cluster.Run(s.Client.ListAsync(FormerBucket).ToArrayAsync().AsTask(), Limit)
            .Where(key => IndexBucket.IsCursor(key.ToStorageKey()))
            .ToDictionary(key => key, key => s.Cluster.Run(s.Client.GetAsync(key), Limit));
        Assert.Equal(2, cursors.Count);
        Restart(s, "name = north, former-name = sim");
        Assert.All(s.Nodes, node => Assert.Empty(KeysOf(node)));
        // An interrupted pass may leave the cursors.
        var writer = s.Cluster.Client("north-writer", resendsPuts: false);
        foreach (var (key, saved) in cursors)
            s.Cluster.Finish(writer.OverwriteAsync(key, saved.Values[0], new() { ContentType = saved.Metadata[0].ContentType }));

        Restart(s, "name = sim, former-name = north");

        Assert.Equal(Records, CountMatches(s));
    });

    [Fact]
    public void A_backup_from_before_the_deletion_neither_counts_nor_restores_the_former_entries() => Run(s =>
    {
        using var target = new MemoryTarget();
        Fill(s);
        Restart(s, "name = north, former-name = sim", seconds: 2);
        var saved = s.Cluster.Run(
            new ClusterBackup(s.Admin, s.Contact, target, FeedStage.Timeout, false, null, default).RunAsync(), Limit);
        Assert.NotEmpty(KeysOf(s.Nodes[0]));

        foreach (var node in s.Nodes) node.Overrides = "dynamo.cluster.name = north";
        s.Wipe(s.Nodes);
        s.Wait(15);
        s.Cluster.Finish(
            new ClusterRestore(s.Admin, s.Contact, target, FeedStage.Timeout, false, null, default).RunAsync(saved.Name));

        Assert.Equal(Records, saved.Backup.Parts.Sum(part => part.LiveRecords));
        Assert.All(s.Nodes, node => Assert.Empty(KeysOf(node)));
    });

    /// <summary>Gives the bucket an index of each kind.</summary>
    private static void Fill(FeedStage s)
    {
        s.Put(Keys(Records), IndexStage.Json(1));
        new IndexStage(s, isDeclared: true).CatchUp();
        s.Cluster.Finish(s.Client.Bucket(Bucket, DynamoCodec.Text).Index("all", _ => ["any"]).CatchUpAsync());
        s.Wait(2);
    }

    /// <returns>The matches of the index that finds fewer.</returns>
    private static int CountMatches(FeedStage s)
    {
        var client = s.Cluster.Client("reader", resendsPuts: false);
        var function = client.Bucket(Bucket, DynamoCodec.Text).Index("all", _ => ["any"]);
        s.Cluster.Finish(function.CatchUpAsync());
        var declared = s.Cluster.Run(client.DeclaredIndex(Bucket, IndexStage.Name).FindPageAsync("Oslo"), Limit);
        return Math.Min(declared.Items.Count, s.Cluster.Run(function.FindPageAsync("any"), Limit).Matches.Count);
    }

    private static void Restart(FeedStage s, string names, double seconds = 30)
    {
        foreach (var node in s.Nodes) s.Cluster.Kill(node, losesTail: false);
        foreach (var node in s.Nodes)
        {
            node.Overrides = $"dynamo.cluster {{ {names} }}";
            s.Cluster.Start(node);
        }
        s.Wait(seconds);
    }

    /// <returns>The keys of the former bucket that have a value.</returns>
    private static StorageKey[] KeysOf(SimNode node) =>
    [
        .. node.Engine!.ListKeys(KeyRange.All, StorageKey.EncodedStart(FormerBucket, []), 100)
            .Where(record => record.LiveUntilMs > 0).Select(record => record.Key),
    ];
}
