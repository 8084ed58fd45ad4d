using System.CommandLine;
using Dynamo.Bench.Compare;
using Dynamo.Bench.Floor;
using Dynamo.Bench.Load;
using Dynamo.Bench.Paper;
using Dynamo.Bench.Processes;
using Dynamo.Bench.Product;
using Dynamo.Bench.Rivals;

namespace Dynamo.Bench;

/// <summary>Hidden commands with which the driver starts child processes: `node SYSTEM` and `client SYSTEM ADDRESS…`.</summary>
internal static class ChildCommands
{
    public static IEnumerable<Command> Create()
    {
        var system = new Argument<string>("system");
        var addresses = new Argument<string[]>("addresses");
        var valueBytes = CompareCommand.Number("--value-bytes", "", 100, 1, 1 << 20);
        var build = new Option<string>("--build") { DefaultValueFactory = _ => "" };
        var engine = new Option<string>("--engine") { DefaultValueFactory = _ => "memory" };
        var memory = new Option<int>("--memory");
        var nodes = new Option<int>("--nodes");
        var setting = new Option<string?>("--set");

        var node = new Command("node") { system, valueBytes, build, engine, memory, nodes, setting };
        node.Hidden = true;
        node.SetAction((parsed, _) => NodeAsync(parsed.GetValue(system)!, parsed.GetValue(valueBytes),
            parsed.GetValue(build)!, parsed.GetValue(engine)!, parsed.GetValue(memory), parsed.GetValue(nodes),
            parsed.GetValue(setting)));
        yield return node;

        var client = new Command("client") { system, addresses, valueBytes, build };
        client.Hidden = true;
        client.SetAction((parsed, _) => ClientAsync(parsed.GetValue(system)!, parsed.GetValue(addresses)!,
            parsed.GetValue(valueBytes), parsed.GetValue(build)!));
        yield return client;
    }

    private static Task NodeAsync(
        string system, int valueBytes, string build, string engine, int memoryMiB, int nodes, string? setting)
    {
        if (Rival.Find(system) is { } rival) return rival.HoldAsync(memoryMiB, Console.In, Console.Out);
        switch (system)
        {
            case "dynamo": return ProductNodes.RunAsync(build, engine, memoryMiB, setting, Console.In, Console.Out, nodes);
            case RelayedNodes.SystemName: return RelayedNodes.RunAsync(build, memoryMiB, nodes, Console.In, Console.Out);
            case Etcd.Name: return EtcdNodes.RunAsync(Console.In, Console.Out);
            default:
                using (var rocksDb = new BareRocksDb(valueBytes, (long)memoryMiB << 20))
                    FloorNode.Run(valueBytes, rocksDb, Console.In, Console.Out);
                return Task.CompletedTask;
        }
    }

    private static Task ClientAsync(string system, string[] addresses, int valueBytes, string build) => system switch
    {
        "dynamo" => BuildLoader.RunAsync(build, typeof(ProductClient), [addresses, valueBytes]),
        Etcd.Name => ClientProcess.RunAsync(
            () => Task.FromResult(Etcd.Connect(addresses.Select(int.Parse))), valueBytes, Console.In, Console.Out),
        _ => ClientProcess.RunAsync(
            () => HttpTarget.ConnectAsync(addresses, system == "http-batch"), valueBytes, Console.In, Console.Out),
    };
}
