using Akka.Actor;
using Dynamo.Actors.Membership;
using Dynamo.Backup;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Indexes;

/// <summary>A restore or a drop stops the lookups of an index exactly while the index may be incomplete.</summary>
internal sealed class FenceCourses : IDisposable
{
    public static readonly SimOptions Options = new(Nodes: 3);

    private const string Bucket = "customers";
    private const string Found = "found", Missed = "missed", Refused = "refused";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly MemoryTarget _target = new();
    private readonly ScriptedRun _run;
    private readonly DynamoClient _client;
    private readonly DynamoAdmin _admin;
    private readonly DynamoIndex<string> _function;
    private readonly string _backup;

    private FenceCourses(ScriptedRun run)
    {
        _run = run;
        _client = run.Cluster.Client(IndexUsers.Finder, resendsPuts: false);
        _admin = run.Cluster.Admin(BackupMutations.RestoreProcess);
        _function = _client.Bucket(Bucket, DynamoCodec.Text).Index("all", _ => ["any"]);
        run.Cluster.Finish(_admin.DeclareIndexAsync(Contact, Bucket, IndexStage.Name, IndexStage.Declaration, Timeout));
        run.Cluster.Finish(_client.OverwriteAsync(Ada, IndexStage.Bytes(1)));
        run.Pass(5);
        run.Cluster.Finish(_function.CatchUpAsync());
        _backup = run.Await(new ClusterBackup(_admin, Contact, _target, Timeout, false, null, default).RunAsync()).Name;
        Assert.Empty(LookUp("before the restore"));
    }

    private static DynamoKey Ada => new("ada", Bucket);

    private NodeAddress Contact => _run.Nodes[0].Address;

    public static IEnumerable<Violation> MergeIntoBucketInUse(ScriptedRun run)
    {
        using var course = new FenceCourses(run);
        var violations = new List<Violation>();
        foreach (var options in (RestoreOptions[])[new(), new() { Bucket = Bucket }])
        {
            var restoring = course.RestoreAsync(options);
            while (!restoring.IsCompleted) violations.AddRange(course.LookUp("during a restore into a bucket in use"));
            run.Cluster.Finish(restoring);
            run.Pass(5);
            violations.AddRange(course.LookUp("after a restore into a bucket in use"));
        }
        return violations;
    }

    public static IEnumerable<Violation> KillRestoreAfterWrongClock(ScriptedRun run)
    {
        using var course = new FenceCourses(run);
        course.PlantFenceOfTomorrow();
        run.Cluster.Finish(course._client.RemoveAsync(Ada));
        run.Pass(1);
        _ = course.RestoreAsync(new() { Bucket = Bucket });
        Assert.True(run.Cluster.World.RunUntil(course.IsRestored, Timeout));
        run.Cluster.World.Network.Process(BackupMutations.RestoreProcess).Pause();

        run.Pass(55);
        Assert.Equal(2, course.LookUp("while the lease lasts").Count);
        run.Pass(10);
        // No instance of the application runs meanwhile, so only the nodes can have ended the fence.
        _ = course._function.CatchUpAsync();
        run.Pass(3);
        return course.LookUp("over a minute after the restore was killed");
    }

    public static IEnumerable<Violation> LoseContactOfRestore(ScriptedRun run)
    {
        using var course = new FenceCourses(run);
        run.Cluster.Finish(course._client.RemoveAsync(Ada));
        run.Pass(1);
        var restoring = course.RestoreAsync(new() { Bucket = Bucket });
        Assert.True(run.Cluster.World.RunUntil(course.IsRestored, Timeout));
        run.Cluster.Kill(run.Nodes[0], losesTail: false);
        run.Cluster.Finish(Task.WhenAny(restoring));
        run.Cluster.Start(run.Nodes[0]);

        run.Pass(10);
        _ = course._function.CatchUpAsync();
        run.Pass(3);
        return course.LookUp("after the restore has lost its contact and ended");
    }

    public static IEnumerable<Violation> DropEntriesThroughCutOffNode(ScriptedRun run)
    {
        using var course = new FenceCourses(run);
        course.CutOffContact();
        var dropping = course.DropEntriesAsync();
        var results = new HashSet<string>();
        while (!dropping.IsCompleted) results.Add(course.ResultOfLookup());
        run.Cluster.Finish(dropping);
        results.Add(course.ResultOfLookup());
        run.Pass(15);
        Assert.Equal(Found, course.ResultOfLookup());
        return results.Contains(Missed) ? [new(Rule.TrueLookups, "a lookup misses a record during a drop of all entries")] : [];
    }

    /// <returns>The message of the drop, whose administrator reaches only a node that is cut off.</returns>
    public static string DropEntriesInMinority(ScriptedRun run)
    {
        using var course = new FenceCourses(run);
        course.CutOffContact();
        var dropping = course.DropEntriesAsync();
        // The administrator loses the majority only after its check for a protection.
        Assert.True(run.Cluster.World.RunUntil(IsContactFenced, TimeSpan.FromMinutes(1)));
        foreach (var node in run.Nodes[1..]) run.Cluster.World.Network.Cut(BackupMutations.RestoreProcess, node.Id.Name);
        var failure = Assert.Throws<DynamoUnavailableException>(() => run.Cluster.Finish(dropping));
        Assert.Equal(Found, course.ResultOfLookup());
        return failure.Message;

        bool IsContactFenced() =>
            run.Nodes[0].FullState.BucketTable[IndexBucket.Of(run.Cluster.Name)].Registers[IndexBucket.DropRegister].Version > 0;
    }

    /// <returns>Whether each node has seen the fence of a restore, whose contact is cut off from the other nodes.</returns>
    public static IEnumerable<bool> FenceThroughCutOffNode(ScriptedRun run)
    {
        using var course = new FenceCourses(run);
        var cluster = run.Await(course._admin.DirectoryAsync(course.Contact, Timeout));
        course.CutOffContact();
        var register = BucketFill.RestoreRegister(run.Cluster.Name);
        var fill = new TaskCompletionSource();
        var fencing = new IndexFence(course._admin.Nodes, cluster, [Bucket], Timeout, default).RunAsync(() => fill.Task);
        run.Pass(5);
        bool[] fenced = [.. run.Nodes.Select(IsFenced)];
        fill.SetResult();
        run.Cluster.Finish(fencing);
        Assert.DoesNotContain(run.Nodes, IsFenced);
        return fenced;

        bool IsFenced(SimNode node) => node.FullState.BucketTable[Bucket].Registers[register].Value == BucketFill.Open;
    }

    public void Dispose() => _target.Dispose();

    private Task<RestoreReport> RestoreAsync(RestoreOptions options) =>
        new ClusterRestore(_admin, Contact, _target, Timeout, merges: true, null, default) { Random = new(1) }
            .RunAsync(_backup, options);

    private Task DropEntriesAsync() => _admin.DropBucketAsync(Contact, _client, IndexBucket.Of(_run.Cluster.Name), Timeout);

    // The administrator still reaches all nodes, and the client only the other two.
    private void CutOffContact()
    {
        _run.Cluster.Isolate(_run.Nodes[0]);
        _run.Cluster.World.Network.Cut(_run.Nodes[0].Id.Name, IndexUsers.Finder);
        _run.Pass(15);
    }

    private string ResultOfLookup()
    {
        _run.Pass(0.05);
        return LookUpDeclared();
    }

    private string LookUpDeclared()
    {
        var query = new IndexQuery("Oslo") { Timeout = TimeSpan.FromMilliseconds(100) };
        var page = _run.Await(DynamoResult.OfAsync(_client.DeclaredIndex(Bucket, IndexStage.Name).FindPageAsync(query)));
        return !page.IsDone ? Refused : page.Value.Items.Count == 1 ? Found : Missed;
    }

    private bool IsRestored() =>
        _run.Nodes.All(node => !node.Engine!.Read(new(Ada.ToStorageKey())).Versions.IsDeleted);

    // An earlier restore has left this register, at a time when the clock was a day ahead.
    private void PlantFenceOfTomorrow()
    {
        var tomorrowMs = _client.WallMs + (long)TimeSpan.FromDays(1).TotalMilliseconds;
        var closed = new NamedRegister(Bucket, BucketFill.RestoreRegister(_run.Cluster.Name), new(tomorrowMs, ""));
        _run.Nodes[0].Root.Tell(new ChangeState(state => state.With(closed)), ActorRefs.NoSender);
        _run.Pass(5);
    }

    /// <returns>One violation for each kind of index that does not find the record.</returns>
    private List<Violation> LookUp(string when)
    {
        var violations = new List<Violation>();
        if (LookUpDeclared() != Found)
            violations.Add(new(Rule.Available, $"a declared index does not serve {when}"));
        var function = _run.Await(DynamoResult.OfAsync(_function.FindPageAsync("any")));
        if (!function.IsDone || function.Value.Matches.Count != 1)
            violations.Add(new(Rule.Available, $"an index by a function does not serve {when}"));
        return violations;
    }
}
