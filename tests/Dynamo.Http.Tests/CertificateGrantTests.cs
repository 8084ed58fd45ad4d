using Akka.Actor;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;
using Dynamo.Core.Access;
using Dynamo.Core.Errors;
using Dynamo.Core.Membership;
using Dynamo.Remoting;
using Dynamo.Remoting.Tests.Support;
using Dynamo.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Dynamo.Http.Tests;

/// <summary>Certificates with grants, over real TLS.</summary>
[Trait("Level", "Gate")]
public sealed class CertificateGrantTests : IAsyncLifetime, IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private static readonly Grant Writer = new("cert:authority/writer", AccessRight.Write, "shop");

    private readonly TestAuthority _authority = new();
    private HttpNode _node = null!;

    private NodeAddress Contact => new("127.0.0.1", ((ExtendedActorSystem)_node.Actors).Provider.DefaultAddress.Port ?? 0);

    public async Task InitializeAsync()
    {
        // With the product's own roles.
        var tls = _authority.Hocon("node").Split('\n').Where(line => !line.Contains("roles {", StringComparison.Ordinal));
        _node = new($"dynamo.ring.partitions = 4\nakka.remote.dot-netty.tcp {{\n{string.Join('\n', tls)}\n}}");
        await _node.InitializeAsync();
    }

    public Task DisposeAsync() => _node.DisposeAsync();

    public void Dispose() => _authority.Dispose();

    [LinuxFact]
    public async Task Each_certificate_is_confined_to_its_buckets_and_their_indexes()
    {
        await using var admin = DynamoAdmin.Open(OptionsOf("ops", "admin"));
        await admin.SetFeedAsync(Contact, "shop", TimeSpan.FromHours(1), Limit);
        await admin.GrantAsync(Contact, Writer, Limit);
        var report = await admin.GrantAsync(Contact, new("cert:authority/reader", AccessRight.Read, "shop"), Limit);
        Assert.Empty(report.Warnings);
        HttpNode.AssertProblem(await _node.SendAsync("GET", "/buckets/shop/keys/kept", null), 403, "serves only /health");
        Assert.Equal(200, (await _node.SendAsync("GET", "/health/live", null)).Status);
        await using var writer = await DynamoClient.ConnectAsync(OptionsOf("writer"));
        await using var reader = await DynamoClient.ConnectAsync(OptionsOf("reader"));
        await using var stranger = await DynamoClient.ConnectAsync(OptionsOf("stranger"));

        foreach (var key in new[] { "kept", "gone" }) await BucketOf(writer).OverwriteAsync(key, "red");
        await IndexOf(writer).CatchUpAsync();
        await BucketOf(writer).RemoveAsync("gone");
        // The reader meets a dead entry, which it may not delete.
        Assert.Single(await IndexOf(reader).FindAsync("red").ToListAsync());
        await AssertRefusedAsync(IndexOf(reader).SweepAsync(), "reader has no write");
        await AssertRefusedAsync(IndexOf(stranger).FindAsync("red").ToListAsync().AsTask(), "stranger has no read");
        Assert.Equal(1, (await IndexOf(writer).SweepAsync()).Deleted);
        Assert.Empty(await stranger.ListBucketsAsync().ToListAsync());

        var mixed = await Task.WhenAll(Enumerable.Range(0, 40).Select(i =>
            writer.TryPutAsync(new($"{i}", i % 2 == 0 ? "shop" : "other"), "\"v\""u8.ToArray(), DynamoContext.None)));
        Assert.All(mixed, (put, i) => Assert.Equal(i % 2 == 0 ? null : FailureCodes.Forbidden, put.Error?.Code));
        Assert.DoesNotContain("other", (await _node.GetAsync("/buckets")).Text, StringComparison.Ordinal);

        await using var feed = writer.WatchAsync(new("shop")).GetAsyncEnumerator();
        Assert.True(await feed.MoveNextAsync());
        await admin.RevokeAsync(Contact, Writer, Limit);
        await AssertRefusedAsync(writer.GetAsync(new("kept", "shop")), "writer has no read");
        await AssertRefusedAsync(DrainAsync(), "writer has no read");

        async Task DrainAsync()
        {
            while (await feed.MoveNextAsync()) Assert.NotEmpty(feed.Current.Cursor);
        }
    }

    [LinuxFact]
    public async Task Health_checks_need_no_other_grant_and_a_refused_lookup_names_the_right()
    {
        await using var admin = DynamoAdmin.Open(OptionsOf("ops", "admin"));
        await admin.GrantAsync(Contact, Writer, Limit);
        var misspelt = await admin.GrantAsync(Contact, new("cert:autority/reader", AccessRight.Read, "shop"), Limit);
        Assert.Single(misspelt.Warnings, warning => warning.Contains("no trusted CA", StringComparison.Ordinal));
        await admin.GrantAsync(Contact, new("cert:authority/stranger", AccessRight.Read, "other"), Limit);
        await admin.DeclareIndexAsync(Contact, "shop", "colour", new("colour"), Limit);
        await using var writer = await DynamoClient.ConnectAsync(OptionsOf("writer"));
        await using var stranger = await DynamoClient.ConnectAsync(OptionsOf("stranger"));
        var services = new ServiceCollection().AddLogging().AddSingleton(writer);
        services.AddHealthChecks().AddDynamo().AddDynamoBucket("shop").AddDynamoBucket("other");
        await using var provider = services.BuildServiceProvider();

        var report = await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync();

        Assert.Equal(
            ["dynamo-bucket-other"], report.Entries.Where(check => check.Value.Status != HealthStatus.Healthy).Select(check => check.Key));
        await AssertRefusedAsync(stranger.DeclaredIndex("shop", "colour").StatusAsync(), "stranger has no read");
    }

    [LinuxFact]
    public async Task The_library_protects_a_bucket()
    {
        await using var admin = DynamoAdmin.Open(OptionsOf("ops", "admin"));
        Assert.False(await admin.IsProtectedAsync(Contact, "shop", Limit));

        Assert.Empty(await admin.SetProtectedAsync(Contact, "shop", isProtected: true, Limit));

        Assert.True(await admin.IsProtectedAsync(Contact, "shop", Limit));
        await Assert.ThrowsAsync<DynamoBadRequestException>(
            () => admin.ChangeBucketAsync(Contact, "shop", options => options with { TtlMs = 60_000 }, Limit));
    }

    [LinuxFact]
    public void A_confined_client_cannot_have_the_address_of_another_certificate()
    {
        var (gates, address, open) =
            (MessageGates.Of(_node.Actors), new Address("tcp", "app", "desk", 1), new TaskCompletionSource());
        Assert.True(gates.TryClaim(address, new("ca", "a", IsAdmin: false), isConfined: true, open.Task));
        Assert.True(gates.TryClaim(address, new("ca", "a", IsAdmin: false), isConfined: true, open.Task));
        Assert.False(gates.TryClaim(address, new("ca", "b", IsAdmin: false), isConfined: true, open.Task));
        Assert.True(gates.TryClaim(address, new("ca", "b", IsAdmin: false), isConfined: false, open.Task));
    }

    private static DynamoBucket<string> BucketOf(DynamoClient client) => client.Bucket("shop", DynamoCodec.Document<string>());

    private static DynamoIndex<string> IndexOf(DynamoClient client) => BucketOf(client).Index("colour", colour => [colour]);

    private static async Task AssertRefusedAsync(Task request, string cause)
    {
        var refusal = await Assert.ThrowsAsync<DynamoBadRequestException>(() => request.WaitAsync(Limit));
        Assert.Equal(FailureCodes.Forbidden, refusal.Code);
        Assert.StartsWith($"cert:authority/{cause} access to bucket shop", refusal.Message, StringComparison.Ordinal);
    }

    private DynamoClientOptions OptionsOf(string name, string role = "client")
    {
        _authority.Hocon(role, name: name);
        var file = Path.Combine(Path.GetDirectoryName(_authority.PemFile)!, name);
        return new() { Contacts = [Contact], Timeout = Limit, Tls = new(file, Authorities: _authority.PemFile) };
    }
}
