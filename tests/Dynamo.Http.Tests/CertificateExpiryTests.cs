using System.Diagnostics;
using System.Globalization;
using Akka.Actor;
using Dynamo.Actors.Access;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Remoting;
using Dynamo.Remoting.Tests.Support;
using Dynamo.Tests.Support;

namespace Dynamo.Http.Tests;

/// <summary>Certificates that expire, are renewed or are replaced by wrong ones, at a single node over real TLS.</summary>
/// <remarks>The nodes of one process share their metrics, which end with the first node that stops.</remarks>
[Trait("Level", "Gate")]
[Collection(nameof(Alone))]
public sealed class CertificateExpiryTests : IAsyncLifetime, IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private readonly TestAuthority _authority = new();
    private HttpNode _node = null!;

    private string[] Warnings => [.. CertificateWarnings.OfExpiry(_node.Actors)];

    public async Task InitializeAsync()
    {
        // With the product's own roles.
        var tls = _authority.Hocon("node").Split('\n').Where(line => !line.Contains("roles {", StringComparison.Ordinal));
        _authority.Issue("node", "node", 100 * Day);
        _node = new($"dynamo {{ ring.partitions = 4, network.trusted = on }}\nakka.remote.dot-netty.tcp {{\n{string.Join('\n', tls)}\n}}");
        await _node.InitializeAsync();
        await _node.AllowAllAsync("");
    }

    public Task DisposeAsync() => _node.DisposeAsync();

    public void Dispose() => _authority.Dispose();

    [LinuxFact]
    public async Task A_client_s_expiry_is_announced_until_it_has_moved_to_its_renewed_certificate_or_has_left()
    {
        var client = await DynamoClient.ConnectAsync(OptionsOf("till", 5 * Day));
        await using (client)
        {
            // A second client shares the connection, and must be drained too.
            await using var second = DynamoClient.In(client.Actors, OptionsOf("unused", Day));
            Assert.StartsWith(
                "the certificate of the client cert:authority/till expires on", Assert.Single(Warnings), StringComparison.Ordinal);
            Assert.Equal(5, await DaysLeftAsync("client_certificate", "till"));
            Assert.InRange(await DaysLeftAsync("authority", "authority") ?? 0, 365, 366);

            _authority.Issue("till", "client", 50 * Day);
            await Task.WhenAll(WriteUntilMovedAsync(client, "till"), WriteUntilMovedAsync(second, "till"));
            Assert.Empty(Warnings);
        }
        await UntilAsync(async () => await DaysLeftAsync("client_certificate", "till") is null);
    }

    [LinuxFact]
    public async Task A_watcher_outlives_the_move_to_a_renewed_certificate()
    {
        var (operating, timeout) = (OptionsOf("ops", 50 * Day, "admin"), TimeSpan.FromSeconds(5));
        await using (var admin = DynamoAdmin.Open(operating))
            await admin.SetFeedAsync(operating.Contacts[0], "shop", TimeSpan.FromHours(1), Limit);
        await using var writer = await DynamoClient.ConnectAsync(operating);
        // One lost message uses up the timeout.
        await using var client = DynamoClient.Create(OptionsOf("screen", Day) with { Timeout = timeout, AttemptTimeout = timeout });
        var last = new DynamoKey("last", "shop");
        var watching = client.WatchAsync(new("shop")).AnyAsync(page => page.Changes.Any(change => change.Key.Equals(last))).AsTask();
        await UntilAsync(async () => await DaysLeftAsync("client_certificate", "screen") == 1);

        _authority.Issue("screen", "client", 50 * Day);
        await WriteUntilMovedAsync(writer, "screen");
        await writer.OverwriteAsync(last, new byte[1]);

        Assert.True(await watching.WaitAsync(Limit));
    }

    [LinuxFact]
    public async Task A_client_and_a_node_keep_serving_after_their_files_are_replaced_by_wrong_ones()
    {
        using var stranger = new TestAuthority();
        var options = OptionsOf("till", 50 * Day);
        await using var client = await DynamoClient.ConnectAsync(options);
        var served = CertificatesInUse.Of(_node.Actors)!.Tls.Chain();
        var connection = Assert.Single(CertificatesInUse.Of(client.Actors)!.Connections);

        File.Move(stranger.Issue("till", "client", Day), options.Tls!.Certificate, overwrite: true);
        _authority.Issue("node", "client", Day);

        // Both files are read within a second, and a move would be over soon after.
        var replaced = Stopwatch.StartNew();
        while (replaced.Elapsed < TimeSpan.FromSeconds(3)) await client.OverwriteAsync("cart", new byte[1]);
        Assert.Same(connection, Assert.Single(CertificatesInUse.Of(client.Actors)!.Connections));
        Assert.Same(served, CertificatesInUse.Of(_node.Actors)!.Tls.Chain());
    }

    [LinuxFact]
    public async Task The_error_of_a_client_whose_certificate_has_expired_says_so()
    {
        await using var client = DynamoClient.Create(OptionsOf("till", TimeSpan.FromSeconds(8)));
        DynamoException? error = null;
        await UntilAsync(async () =>
        {
            error = (await client.TryGetAsync("cart", new RequestSettings { Timeout = TimeSpan.FromSeconds(2) })).Error;
            return error?.Message.StartsWith("this client's certificate (OU=client, CN=till) expired on", StringComparison.Ordinal) == true;
        });
        Assert.True(Assert.IsType<DynamoUnavailableException>(error).IsTimeout);
    }

    private static async Task UntilAsync(Func<Task<bool>> holds)
    {
        var waited = Stopwatch.StartNew();
        while (!await holds()) Assert.True(waited.Elapsed < Limit, "the condition does not hold in time");
    }

    /// <summary>Keeps puts in flight until the named client has a certificate of 50 days. They are not resent.</summary>
    private async Task WriteUntilMovedAsync(DynamoClient writer, string name)
    {
        var moved = UntilAsync(async () => await DaysLeftAsync("client_certificate", name) == 50);
        await Task.WhenAll(Enumerable.Range(0, 32).Select(async _ =>
        {
            while (!moved.IsCompleted) await writer.PutAsync(new($"{Guid.NewGuid()}", "shop"), new byte[1], DynamoContext.None);
        }));
        await moved;
    }

    /// <returns>Null: the metric has no such series.</returns>
    private async Task<int?> DaysLeftAsync(string metric, string name)
    {
        var line = (await _node.GetAsync("/metrics")).Text.Split('\n').FirstOrDefault(line =>
            line.StartsWith($"dynamo_remoting_{metric}_left_seconds", StringComparison.Ordinal)
            && line.Contains($"name=\"{name}\"", StringComparison.Ordinal));
        if (line is null) return null;
        var seconds = double.Parse(line.Split("} ")[1].Split(' ')[0], CultureInfo.InvariantCulture);
        return (int)Math.Round(seconds / Day.TotalSeconds);
    }

    private DynamoClientOptions OptionsOf(string name, TimeSpan lifetime, string role = "client") => new()
    {
        Contacts = [new NodeAddress("127.0.0.1", ((ExtendedActorSystem)_node.Actors).Provider.DefaultAddress.Port ?? 0)],
        Timeout = TimeSpan.FromSeconds(20),
        Tls = new(_authority.Issue(name, role, lifetime), Authorities: _authority.PemFile),
    };
}
