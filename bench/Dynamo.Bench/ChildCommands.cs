using System.CommandLine;
using Dynamo.Bench.Compare;
using Dynamo.Bench.DData;
using Dynamo.Bench.Floor;
using Dynamo.Bench.Load;
using Dynamo.Bench.Processes;
using Dynamo.Bench.Product;
using Dynamo.Bench.Rivals;
using Dynamo.Remoting;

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
        var port = new Option<int>("--port");
        var nodes = new Option<int>("--nodes");

        var node = new Command("node") { system, valueBytes, build, engine, memory, port, nodes };
        node.Hidden = true;
        node.SetAction((parsed, _) => NodeAsync(parsed.GetValue(system)!, parsed.GetValue(valueBytes),
            parsed.GetValue(build)!, parsed.GetValue(engine)!, parsed.GetValue(memory), parsed.GetValue(port),
            parsed.GetValue(nodes)));
        yield return node;

        var clients = CompareCommand.Number("--clients", "", 1, 1, 1000);
        var client = new Command("client") { system, addresses, valueBytes, build, clients };
        client.Hidden = true;
        client.SetAction((parsed, _) => ClientAsync(parsed.GetValue(system)!, parsed.GetValue(addresses)!, parsed.GetValue(valueBytes), parsed.GetValue(build)!, parsed.GetValue(clients)));
        yield return client;
    }

    private static Task NodeAsync(
        string system, int valueBytes, string build, string engine, int memoryMiB, int port, int nodes)
    {
        switch (system)
        {
            case "ddata": return DDataNode.RunAsync(Console.In, Console.Out);
            case "dynamo": return ProductNodes.RunAsync(build, engine, memoryMiB, Console.In, Console.Out, port, count: nodes);
            case var name when Rival.Named(name) is { } rival: return RivalNodes.RunAsync(rival, Console.In, Console.Out);
            case BareRocksDb.SystemName:
                using (var rocksDb = new BareRocksDb(valueBytes, (long)memoryMiB << 20))
                    FloorNode.Run(valueBytes, syncs: true, Console.In, Console.Out, rocksDb);
                return Task.CompletedTask;
            default:
                FloorNode.Run(valueBytes, syncs: system == "floor-fsync", Console.In, Console.Out);
                return Task.CompletedTask;
        }
    }

    private static Task ClientAsync(string system, string[] addresses, int valueBytes, string build, int clients) => system switch
    {
        "ddata" => ClientProcess.RunAsync(() => DDataTarget.ConnectAsync(addresses), valueBytes, Console.In, Console.Out),
        "dynamo" => ProductClientAsync(build, addresses, valueBytes, clients),
        "http" or "http-batch" => ClientProcess.RunAsync(
            () => HttpTarget.ConnectAsync(addresses, system == "http-batch"), valueBytes, Console.In, Console.Out),
        _ when Rival.Named(system) is { } rival => ClientProcess.RunAsync(() => rival.ConnectAsync([.. addresses.Select(int.Parse)]), valueBytes, Console.In, Console.Out),
        _ => ClientProcess.RunAsync(() => Task.FromResult<ITarget>(new FloorTarget(addresses.Select(int.Parse), valueBytes)), valueBytes, Console.In, Console.Out),
    };

    // Builds up to 0.2 are at full speed only with these, which their own programs set.
    private static Task ProductClientAsync(string build, string[] addresses, int valueBytes, int clients)
    {
        Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
        Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT", $"{Math.Max(1, Environment.ProcessorCount / 2)}");
        return BuildLoader.RunAsync(build, addresses, valueBytes, clients);
    }
}
