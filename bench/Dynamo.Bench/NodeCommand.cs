using System.CommandLine;
using Dynamo.Bench.Paper;
using Dynamo.Bench.Product;
using Dynamo.Bench.Rivals;

namespace Dynamo.Bench;

/// <summary>`node SYSTEM`: the hidden command with which the driver starts a process that holds a system's nodes.</summary>
internal static class NodeCommand
{
    public static Command Create()
    {
        var system = new Argument<string>("system");
        var build = new Option<string>("--build") { DefaultValueFactory = _ => "" };
        var memory = new Option<int>("--memory");
        var nodes = new Option<int>("--nodes");
        var setting = new Option<string?>("--set");
        var command = new Command("node") { system, build, memory, nodes, setting };
        command.Hidden = true;
        command.SetAction((parsed, _) => HoldAsync(
            parsed.GetValue(system)!, parsed.GetValue(build)!, parsed.GetValue(memory), parsed.GetValue(nodes),
            parsed.GetValue(setting)));
        return command;
    }

    private static Task HoldAsync(string system, string build, int memoryMiB, int nodes, string? setting) => system switch
    {
        "dynamo" => ProductNodes.RunAsync(build, memoryMiB, setting, Console.In, Console.Out, nodes),
        RelayedNodes.SystemName => RelayedNodes.RunAsync(build, memoryMiB, nodes, Console.In, Console.Out),
        Etcd.Name => EtcdNodes.RunAsync(Console.In, Console.Out),
        _ => Rival.Find(system)!.HoldAsync(memoryMiB, Console.In, Console.Out),
    };
}
