using System.Diagnostics;
using System.Net;
using System.Text.RegularExpressions;
using Dynamo.Client;
using Dynamo.Core.Membership;
using Dynamo.Tests.Support;
using Xunit.Abstractions;

namespace Dynamo.Cluster.Tests;

/// <summary>The steps of docs/operate/certificates.md by which credentials change while a cluster serves.</summary>
[Collection(Crowd.Clusters)]
public sealed class CredentialLifeTests(ITestOutputHelper output) : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    // Nodes and clients check their open connections against the reloaded files every ten seconds.
    private static readonly TimeSpan Recheck = TimeSpan.FromSeconds(12);
    private static readonly string[] Clients = ["ops", "shop"];
    private readonly Cli _dynamo = new();
    private readonly HostProcess[] _nodes = [new(), new(), new()];
    private readonly int _httpPort = Cli.FreePorts(3);

    private string Roots => At("credentials", "authority.pem");

    public void Dispose()
    {
        foreach (var node in _nodes) node.Dispose();
        _dynamo.Dispose();
    }

    [LinuxFact]
    public async Task Under_load_every_credential_is_replaced_without_a_failed_request_or_a_widened_grant()
    {
        var token = await FoundAsync();
        await using var shop = await Cli.ConnectAsync(OptionsOf("shop"));
        await using var load = new ConfinedLoad(shop, Roots, _httpPort, token);
        await load.GoesOnAsync(Limit);
        var status = await AdminAsync("status");
        Assert.Matches(@"the certificate of the client cert:dynamo-\w+/shop expires on", status);
        Assert.Contains("the node's certificate n2 expires on", status, StringComparison.Ordinal);
        await _nodes[0].AwaitLineAsync("The certificate of a client (CN=ops, OU=admin, O=dynamo) expires on");

        // The warnings end only when no connection of the client has its old certificate.
        await PasteAsync("for name in n1 n2 n3 ops shop; do dynamo credentials renew $name; done");
        CopyFolders();
        await Waiting.UntilAsync(async () => !(await AdminAsync("status")).Contains("expires", StringComparison.Ordinal), Limit);
        await load.GoesOnAsync(Limit);

        var rotated = (await PasteAsync("dynamo credentials token rotate reports")).Trim();
        CopyFolders();
        await AwaitStatusAsync(rotated, HttpStatusCode.OK);
        await load.GoesOnAsync(Limit);
        await load.SwitchAsync(token: rotated);
        await PasteAsync("dynamo credentials token retire reports");
        CopyFolders();
        await AwaitStatusAsync(token, HttpStatusCode.Unauthorized);

        await PasteAsync($"cp -r ops former-ops\n{SecurityPage.Block("ca extend")}");
        CopyFolders();
        await load.GoesOnAsync(Limit);

        await ReplaceKeyAsync(load);
        var retired = Stopwatch.StartNew();
        while (retired.Elapsed < Recheck) await load.GoesOnAsync(Limit);
        File.Copy(Roots, At("former-ops", "authority.pem"), overwrite: true);
        var refused = await _dynamo.PasteAsync(AdminCommand("status --timeout 3s", "former-ops"));
        Assert.Contains("it rejected this certificate", refused.Errors, StringComparison.Ordinal);
        await load.StopAndVerifyAsync();
        output.WriteLine(load.ToString());
    }

    private async Task ReplaceKeyAsync(ConfinedLoad load)
    {
        foreach (var step in (string[])["ca rekey", "old-key"])
        {
            await PasteAsync(SecurityPage.Block(step));
            CopyFolders();
            await load.GoesOnAsync(Limit);
        }
        for (var i = 0; i < _nodes.Length; i++)
        {
            // As a load balancer would.
            await load.SwitchAsync(port: _httpPort + ((i + 1) % _nodes.Length));
            await AdminAsync($"can-stop n{i + 1} --wait 2m");
            Cli.Signal(_nodes[i].ProcessId, "TERM");
            Assert.Equal(0, (await _nodes[i].EndAsync()).Status);
            await StartAsync(i);
            await load.GoesOnAsync(Limit);
        }
        await PasteAsync(SecurityPage.Block("ca retire"));
        CopyFolders();
    }

    /// <returns>The token of a caller that may only read the bucket shop.</returns>
    private async Task<string> FoundAsync()
    {
        var token = await PasteAsync("""
            {
              dynamo credentials init
              for name in n1 n2 n3; do dynamo credentials issue node $name --host 127.0.0.1 --days 9 --node-path "$PWD/$name"; done
              dynamo credentials issue admin ops --days 9
              dynamo credentials issue client shop --days 9
            } >&2
            dynamo credentials token add client reports
            """);
        CopyFolders();
        await Task.WhenAll([.. Enumerable.Range(0, _nodes.Length).Select(StartAsync), AdminAsync("init")]);
        var authority = Regex.Match(await PasteAsync("dynamo credentials list"), @"dynamo-\w+", RegexOptions.None, Limit).Value;
        await AdminAsync($"grant cert:{authority}/shop write --bucket shop");
        await AdminAsync("grant token:reports read --bucket shop");
        return token.Trim();
    }

    private async Task StartAsync(int node)
    {
        await _nodes[node].StartAsync($$"""
            include "{{At($"n{node + 1}", "security.conf")}}"
            dynamo { node.name = n{{node + 1}}, ring.partitions = 16, bucket { n = 3, r = 2, w = 2 } }
            dynamo.cluster { founders = [n1, n2, n3], seeds = ["{{string.Join("\", \"", _nodes.Select(n => n.Address))}}"] }
            dynamo.http { enabled = on, port = {{_httpPort + node}} }
            dynamo.request { timeout = 20s, replica-timeout = 10s }
            """);
        await Waiting.UntilAsync(
            async () => await ConfinedLoad.SendAsync(Roots, _httpPort + node, HttpMethod.Get, "health/ready") == HttpStatusCode.OK, Limit);
    }

    private async Task AwaitStatusAsync(string token, HttpStatusCode status)
    {
        foreach (var port in Enumerable.Range(_httpPort, _nodes.Length))
        {
            await Waiting.UntilAsync(
                async () => await ConfinedLoad.SendAsync(Roots, port, HttpMethod.Get, ConfinedLoad.ReadPath, token) == status, Limit);
        }
    }

    // Each file is replaced atomically, as rsync does.
    private void CopyFolders()
    {
        var folders = Directory.GetDirectories(At("credentials", "nodes"))
            .Concat(Clients.Select(name => At("credentials", "clients", name)));
        foreach (var folder in folders)
        {
            var target = Directory.CreateDirectory(At(Path.GetFileName(folder))).FullName;
            foreach (var file in Directory.GetFiles(folder))
            {
                File.Copy(file, At("partial"));
                File.Move(At("partial"), Path.Combine(target, Path.GetFileName(file)), overwrite: true);
            }
        }
    }

    // Puts are not resent, so a dropped one fails however long the timeout is.
    private DynamoClientOptions OptionsOf(string name) => new()
    {
        Contacts = [.. _nodes.Select(node => NodeAddress.Parse(node.Address))],
        Timeout = TimeSpan.FromSeconds(30),
        Tls = new(At(name, "client.p12"), Authorities: At(name, "authority.pem")) { Revoked = At(name, "revoked.pem") },
    };

    private string AdminCommand(string command, string holder) => $"""
        export DYNAMO_TLS_CERTIFICATE={holder}/client.p12 DYNAMO_TLS_AUTHORITIES={holder}/authority.pem
        export DYNAMO_TLS_REVOKED={holder}/revoked.pem
        "{_dynamo.Program}" admin {command} --contact {_nodes[0].Address}
        """;

    private Task<string> AdminAsync(string command) => PasteAsync(AdminCommand($"{command} --timeout 30s", "ops"));

    private Task<string> PasteAsync(string lines) => SecurityPage.PasteAsync(_dynamo, lines);

    private string At(params string[] names) => Path.Combine([_dynamo.Folder, .. names]);
}
