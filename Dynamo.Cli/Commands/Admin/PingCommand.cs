using System.CommandLine;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Core.Membership;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin ping`.</summary>
internal static class PingCommand
{
    public static Command Create()
    {
        var nodes = new Argument<string[]>("nodes") { Description = "Node names. Default: all.", Arity = ArgumentArity.ZeroOrMore };
        return AdminCall.Make(new Command("ping", "Measures the round-trip time to each node; exits 3 if any is unreachable.") { nodes }, async call =>
        {
            // The first round trip opens the connection. The second is measured, one node at a time.
            var trips = new List<(string Name, NodeAddress Address, TimeSpan? Trip)>();
            foreach (var (name, address, isUp) in await ConnectAsync(call, call.Get(nodes) ?? []))
                trips.Add((name, address, isUp ? await TryPingAsync(call, address) : null));
            if (call.IsJson) PrintJson(trips);
            else PrintTable(trips);
            return trips.TrueForAll(t => t.Trip is not null) ? ExitCodes.Done : ExitCodes.Failed;
        });
    }

    // If no node can name the members, fall back to the contacts.
    private static async Task<(string Name, NodeAddress Address, bool IsUp)[]> ConnectAsync(AdminCall call, string[] names)
    {
        try
        {
            var cluster = await call.ClusterAsync();
            var members = AdminCall.Members(cluster, names);
            var statuses = await call.Admin.Nodes.StatusesAsync(
                cluster.Directory, call.Timeout, call.Cancellation, members.Select(m => m.Id));
            return [.. members.Select(m => (m.Id.Name, m.Address, statuses[m.Id] is not null))];
        }
        catch (DynamoUnavailableException) when (names.Length == 0)
        {
            return await Task.WhenAll((await call.ContactsAsync()).Select(async c => ("?", c, await TryPingAsync(call, c) is not null)));
        }
    }

    private static async Task<TimeSpan?> TryPingAsync(AdminCall call, NodeAddress address)
    {
        try
        {
            return await call.Admin.PingAsync(address, call.Timeout, call.Cancellation);
        }
        catch (DynamoUnavailableException)
        {
            return null;
        }
    }

    private static void PrintTable(List<(string Name, NodeAddress Address, TimeSpan? Trip)> trips)
    {
        var table = Tables.New(("node", false), ("address", false), ("round trip", true));
        foreach (var (name, address, trip) in trips) table.Add(name, address.ToString(), trip is { } t ? $"{t.TotalMilliseconds:0.00} ms" : "no answer");
        Tables.Print(table);
    }

    private static void PrintJson(List<(string Name, NodeAddress Address, TimeSpan? Trip)> trips) => JsonLine.Print(json =>
    {
        foreach (var (name, address, trip) in json.Objects("nodes", trips))
        {
            json.WriteString("node", name);
            json.WriteString("address", address.ToString());
            if (trip is { } t) json.WriteNumber("ms", Math.Round(t.TotalMilliseconds, 3));
            else json.WriteNull("ms");
        }
    });
}
