using Akka.Configuration;
using Dynamo.Hosting;
using Dynamo.Http;
using Dynamo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Dynamo.Host;

/// <summary>Runs a node as a process: loads its configuration, then runs a host until a signal ends it.</summary>
internal static class NodeProcess
{
    private static readonly TimeSpan TimeToEnd = TimeSpan.FromSeconds(30);

    /// <summary>Checks a configuration, prints the node that it makes, and starts nothing.</summary>
    /// <returns>An <see cref="ExitCodes"/>.</returns>
    public static async Task<int> CheckAsync(FileInfo file, bool printsSettings, bool reusesName)
    {
        if (await LoadAsync(file, reusesName) is not { } config) return ExitCodes.BadConfiguration;
        // Only a warning, because a configuration may be checked on another machine.
        var missed = StorageEngines.WhyStoreIsMissed(config.Settings.Storage);
        foreach (var warning in config.Warnings.Append(missed).OfType<string>())
            await Console.Error.WriteLineAsync($"dynamo-host: warning: {warning}");
        var summary = $"node {config.Settings.Node.Id} of cluster {config.Settings.Cluster.Name} at {config.Contact}";
        foreach (var line in printsSettings ? config.Describe() : [summary]) await Console.Out.WriteLineAsync(line);
        return ExitCodes.Stopped;
    }

    /// <param name="log">See <see cref="SignalLifetime"/>.</param>
    /// <returns>An <see cref="ExitCodes"/>.</returns>
    public static async Task<int> RunAsync(FileInfo file, LogFile? log, bool reusesName)
    {
        // A service starts in the system folder, where a relative data-dir must not end up.
        if (WindowsService.IsCurrent && file.Exists) Environment.CurrentDirectory = file.DirectoryName!;
        if (await LoadAsync(file, reusesName) is not { } config) return ExitCodes.BadConfiguration;
        if (reusesName) config = await ReusedName.ApplyAsync(config);
        AssemblyPreload.Run();
        using var host = Build(config, log);
        try
        {
            await host.StartAsync();
        }
        catch (Exception e) when (e is NodeStartException or HttpStartException)
        {
            await Console.Error.WriteLineAsync($"dynamo-host: {e.Message}");
            return ExitCodes.CouldNotStart;
        }
        catch (OperationCanceledException)
        {
            // Stopped before the node was up.
            await host.StopAsync();
            return await EndAsync(host);
        }
        var running = host.Services.GetRequiredService<RunningNode>();
        var http = host.Services.GetRequiredService<RunningHttp>().Address is { } address ? $", {address}" : "";
        await Console.Out.WriteLineAsync($"node {config.Settings.Node.Id} of cluster {config.Settings.Cluster.Name} is up at {running.Address}, engine {running.Engine}{http}");
        await host.WaitForShutdownAsync();
        return await EndAsync(host);
    }

    /// <returns>Null: the configuration is invalid, and the reason is printed.</returns>
    private static async Task<NodeConfig?> LoadAsync(FileInfo file, bool reusesName)
    {
        var isInput = file.ToString() == "-";
        var name = isInput ? "standard input" : file.ToString();
        try
        {
            var config = isInput ? NodeConfig.Parse(await Console.In.ReadToEndAsync(), name) : NodeConfig.Load(name);
            Check(config, name, reusesName);
            return config;
        }
        catch (BadConfigException e)
        {
            await Console.Error.WriteLineAsync($"dynamo-host: {e.Message}");
            return null;
        }
    }

    private static void Check(NodeConfig config, string name, bool reusesName)
    {
        try
        {
            if (reusesName) ReusedName.CheckLength(config.Settings.Node.Id);
            // The start would find the same, but a wrong file is a mistake in the configuration.
            config.CheckFiles();
            DynamoHttpServices.CheckFiles(config.Settings);
        }
        catch (ConfigurationException e)
        {
            throw new BadConfigException($"{name}: {e.Message}");
        }
    }

    private static IHost Build(NodeConfig config, LogFile? log)
    {
        // The node's own file is the only configuration: no appsettings.json, no environment.
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        LineLog.Add(builder.Logging);
        builder.Services
            .Configure<HostOptions>(options => options.ShutdownTimeout = config.Settings.Request.Timeout + TimeToEnd)
            .AddSingleton<IHostLifetime>(services => WindowsService.IsCurrent ? WindowsService.Lifetime(services)
                : new SignalLifetime(services.GetRequiredService<IHostApplicationLifetime>(), services.GetRequiredService<ILogger<SignalLifetime>>(), log))
            .AddHostedService(_ => new MallocTrimmer(config.Settings.Storage.MemoryBytes))
            .AddDynamoNode(config)
            .AddDynamoHttp(config.Settings);
        return builder.Build();
    }

    private static async Task<int> EndAsync(IHost host)
    {
        var running = host.Services.GetRequiredService<RunningNode>();
        if (running.Failed is { } failed)
        {
            await Console.Error.WriteLineAsync($"dynamo-host: {failed.Words}");
            return ExitCodes.Failed;
        }
        if (running.Gone is { IsExpelled: true } expelled)
        {
            await Console.Error.WriteLineAsync($"dynamo-host: {expelled.Words}");
            return ExitCodes.Expelled;
        }
        await Console.Out.WriteLineAsync(running.Gone?.Words ?? $"node {running.Config.Settings.Node.Id} has stopped");
        return ExitCodes.Stopped;
    }
}
