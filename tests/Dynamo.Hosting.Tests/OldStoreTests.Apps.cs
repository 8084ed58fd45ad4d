using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Dynamo.Caching;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;
using Dynamo.Core.Access;
using Dynamo.Core.Patches;
using Dynamo.Persistence;
using Dynamo.Tests.Support;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;

namespace Dynamo.Hosting.Tests;

/// <summary>The stores of tests/Versions/write-apps.</summary>
public sealed partial class OldStoreTests
{
    [Theory]
    [InlineData("dab1e58a/apps", "stopped")]
    [InlineData("dab1e58a/apps", "killed")]
    [InlineData("19284a6c/apps", "stopped")]
    [InlineData("19284a6c/apps", "killed")]
    [InlineData("a6fdea25/apps", "stopped")]
    [InlineData("a6fdea25/apps", "killed")]
    [InlineData("51d395b8/apps", "stopped")]
    [InlineData("51d395b8/apps", "killed")]
    public async Task Grants_a_declared_index_a_journal_and_a_key_ring_of_a_former_version_are_whole(string kept, string store)
    {
        Versions.Unpack($"{kept}/{store}.tar.gz", _folder.At("n1/store.db"));
        using var node = await StartAsync("n1", "");
        await using var dynamo = await ConnectAsync(node);
        await using var admin = DynamoAdmin.Open();

        await AssertDeclaredIndexAsync(dynamo);
        await AssertJournalAsync(dynamo);
        await AssertKeyRingAsync(dynamo, kept);
        AssertGrants(await admin.GrantsAsync(AddressOf(node), Limit));
        var directory = await admin.DirectoryAsync(AddressOf(node), Limit);
        Assert.NotNull(Protection.WhyNot(directory.State, "customers"));
        await node.StopAsync();
    }

    private static void AssertGrants(GrantReport report)
    {
        Grant[] expected =
        [
            new("cert:authority/shop", AccessRight.Write, "shop.", GrantScope.Prefix),
            new("token:former", AccessRight.None, "customers"),
            new("token:reports", AccessRight.Read, "customers"),
        ];
        Assert.Equal(expected, report.Grants.OrderBy(grant => grant.Credential, StringComparer.Ordinal));
        Assert.True(report.DeniesByDefault);
    }

    private static async Task AssertDeclaredIndexAsync(DynamoClient dynamo)
    {
        var customers = dynamo.Bucket("customers", DynamoCodec.Text);
        var index = customers.DeclaredIndex("city");
        Assert.Equal(["bo", "ada"], await index.FindAsync("oslo").Select(match => match.Key).ToListAsync());

        await customers.OverwriteAsync("late", """{"city":"Rome","orders":2}""");
        var matches = index.FindAsync(new("Rome") { CatchUp = true, Timeout = Limit });
        Assert.Equal(["cy", "late"], await matches.Select(match => match.Key).ToListAsync());
    }

    // The events are a to e. The snapshot follows c, and a and b are deleted.
    private static async Task AssertJournalAsync(DynamoClient dynamo)
    {
        using var system = ActorSystem.Create("bank", ConfigurationFactory.ParseString("""
            akka.loglevel = OFF
            akka.persistence.journal.plugin = "akka.persistence.journal.dynamo"
            akka.persistence.journal.dynamo.bucket = persistence
            akka.persistence.snapshot-store.plugin = "akka.persistence.snapshot-store.dynamo"
            """).WithFallback(DynamoPersistence.DefaultConfig));
        DynamoPersistence.UseClient(system, dynamo);

        Assert.Equal("[abc] d4 e5 f6", await RecoverAndPersistAsync(Recovery.Default, "f"));
        Assert.Equal("c3 d4 e5 f6 g7", await RecoverAndPersistAsync(new(SnapshotSelectionCriteria.None), "g"));

        Task<string> RecoverAndPersistAsync(Recovery recovery, string next) =>
            system.ActorOf(Props.Create(() => new Account(recovery))).Ask<string>(next, Limit);
    }

    private static async Task AssertKeyRingAsync(DynamoClient dynamo, string kept)
    {
        await using var services = new ServiceCollection().AddSingleton<IDynamoClient>(dynamo)
            .AddDataProtection().SetApplicationName("shop").PersistKeysToDynamo("data-protection")
            .Services.BuildServiceProvider();
        var cookie = await File.ReadAllTextAsync(Versions.At(kept, "cookie.txt"));
        Assert.Equal("ada", services.GetDataProtector("cookies").Unprotect(cookie.Trim()));
    }

    /// <summary>Persists one event, responds with all that it has seen, and stops.</summary>
    private sealed class Account(Recovery recovery) : UntypedPersistentActor
    {
        private readonly List<string> _seen = [];

        public override string PersistenceId => "account";

        public override Recovery Recovery => recovery;

        protected override void OnRecover(object message)
        {
            if (message is SnapshotOffer offer) _seen.Add($"[{offer.Snapshot}]");
            else if (message is string) _seen.Add($"{message}{LastSequenceNr}");
        }

        protected override void OnCommand(object message) => Persist(message, persisted =>
        {
            OnRecover(persisted);
            Sender.Tell(string.Join(' ', _seen));
            Context.Stop(Self);
        });
    }
}
