using Akka.Configuration;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Access;
using Dynamo.Hosting;
using Dynamo.Http;
using Dynamo.Remoting;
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
        var config = await LoadAsync(file, reusesName, reason => Console.Error.WriteLine($"dynamo-host: {reason}"));
        if (config is null) return ExitCodes.BadConfiguration;
        var tls = config.ReadTlsFiles();
        // A start only warns of this, because the node may be serving HTTP, or peers may have other settings.
        if (tls is not null && NodeCertificate.FaultOf(tls) is { } fault)
        {
            await Console.Error.WriteLineAsync($"dynamo-host: {file}: {NodeConfig.Tcp}.{fault}");
            return ExitCodes.BadConfiguration;
        }
        var usage = tls is null ? null : NodeCertificate.UsageWarningOf(tls.Own());
        // Only a warning, because a configuration may be checked on another machine.
        var missed = StorageEngines.WhyStoreIsMissed(config.Settings.Storage);
        var loopback = await BindWarnings.OfLoopbackNameAsync(config.Akka);
        var rootless = tls?.Trust.Limited.Select(authorities => authorities.WhyRootless()) ?? [];
        var closed = config.Settings.Http.IsEnabled && config.Exposure.Http == HttpAudience.Nobody ? Exposure.OnlyHealth : null;
        string?[] warnings = [.. config.Warnings, missed, loopback, closed, usage, .. rootless];
        foreach (var warning in warnings.OfType<string>())
            await Console.Error.WriteLineAsync($"dynamo-host: warning: {warning}");
        var summary = $"node {config.Settings.Node.Id} of cluster {config.Settings.Cluster.Name} at {config.Contact}";
        foreach (var line in printsSettings ? config.Describe() : [summary]) await Console.Out.WriteLineAsync(line);
        return ExitCodes.Stopped;
    }

    /// <param name="log">See <see cref="SignalLifetime"/>.</param>
    /// <returns>An <see cref="ExitCodes"/>.</returns>
    public static async Task<int> RunAsync(FileInfo file, LogFile? log, bool reusesName)
    {
        using var output = new NodeOutput(log);
        try
        {
            return await RunAsync(file, log, reusesName, output);
        }
        catch (Exception e)
        {
            output.PrintError(e.Message);
            return ExitCodes.CouldNotStart;
        }
    }

    private static async Task<int> RunAsync(FileInfo file, LogFile? log, bool reusesName, NodeOutput output)
    {
        // A service starts in the system folder, where a relative data-dir must not end up.
        if (WindowsService.IsCurrent && file.Exists) Environment.CurrentDirectory = file.DirectoryName!;
        if (await LoadAsync(file, reusesName, output.PrintError) is not { } config) return ExitCodes.BadConfiguration;
        if (reusesName) config = await ReusedName.ApplyAsync(config, output);
        AssemblyPreload.Run();
        using var host = Build(config, log, output);
        try
        {
            await host.StartAsync();
        }
        catch (OperationCanceledException)
        {
            // Stopped before the node was up.
            await host.StopAsync();
            return End(host, output);
        }
        var running = host.Services.GetRequiredService<RunningNode>();
        var http = host.Services.GetRequiredService<RunningHttp>().Address is { } address ? $", {address}" : "";
        output.Print($"node {config.Settings.Node.Id} of cluster {config.Settings.Cluster.Name} is up at {running.Address}, engine {running.Engine}{http}");
        await host.WaitForShutdownAsync();
        return End(host, output);
    }

    /// <returns>Null: the configuration is invalid, and the reason is printed.</returns>
    private static async Task<NodeConfig?> LoadAsync(FileInfo file, bool reusesName, Action<string> printError)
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
            printError(e.Message);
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

    private static IHost Build(NodeConfig config, LogFile? log, NodeOutput output)
    {
        // The node's own file is the only configuration: no appsettings.json, no environment.
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        output.Log.AddTo(builder.Logging);
        builder.Services
            .AddSingleton(output.Queue)
            .Configure<HostOptions>(options => options.ShutdownTimeout = ShutdownTimeoutOf(config.Settings))
            .AddSingleton<IHostLifetime>(services => WindowsService.IsCurrent ? WindowsService.Lifetime(services)
                : new SignalLifetime(
                    services.GetRequiredService<IHostApplicationLifetime>(), services.GetRequiredService<RunningHttp>(),
                    services.GetRequiredService<NodeLoggers>().CreateLogger<SignalLifetime>(), log))
            .AddHostedService(_ => new MallocTrimmer(config.Settings.Storage.MemoryBytes))
            .AddDynamoNode(config)
            .AddDynamoHttp(config.Settings);
        return builder.Build();
    }

    private static TimeSpan ShutdownTimeoutOf(DynamoSettings settings)
    {
        var usual = settings.Request.Timeout + TimeToEnd;
        var needed = ShutdownDelay.TimeAfter(settings);
        return settings.Http.ShutdownDelay + (needed > usual ? needed : usual);
    }

    private static int End(IHost host, NodeOutput output)
    {
        var running = host.Services.GetRequiredService<RunningNode>();
        if (running.Failed is { } failed)
        {
            output.PrintError(failed.Words);
            return ExitCodes.Failed;
        }
        if (running.Gone is { IsExpelled: true } expelled)
        {
            output.PrintError(expelled.Words);
            return ExitCodes.Expelled;
        }
        output.Print(running.Gone?.Words ?? $"node {running.Config.Settings.Node.Id} has stopped", LogLineKind.Exit);
        return ExitCodes.Stopped;
    }
}
