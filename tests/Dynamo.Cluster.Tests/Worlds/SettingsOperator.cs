using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>
/// Up to four administrators at once, who change bucket options, indexes and grants, drop a bucket, and read their changes
/// back. Each has subjects of their own, so no command conflicts with another.
/// </summary>
internal sealed class SettingsOperator(Workload workload, Commands commands, Logbook logbook, Random random)
{
    private const int Administrators = 4;
    private const string Shared = "teams";

    // A process costs a hundred times the CPU of an HTTP request.
    private const int CommandsPerProcess = 8;
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    // A subject is in doubt once a command for it has failed, because that command may take effect at any later time.
    private readonly HashSet<string> _inDoubt = [];
    private readonly Lock _gate = new();
    private bool _expires = true;

    public async Task RunAsync()
    {
        while (!workload.IsOver)
        {
            await Task.WhenAll([.. Enumerable.Range(0, random.Next(1, Administrators + 1)).Select(ActAsync)]);
            await workload.PauseAsync(MaxPause * random.NextDouble());
        }
    }

    private Task ActAsync(int administrator)
    {
        var usesCli = random.Next(CommandsPerProcess) == 0;
        var isUndo = random.Next(3) == 0;
        var number = random.Next(20, 1000);
        return random.Next(8) switch
        {
            0 when administrator == 0 => ToggleTtlAsync(usesCli),
            1 when administrator == 0 && isUndo => DropAsync(),
            <= 1 => SetOptionAsync($"team{administrator}", number, usesCli),
            <= 4 when isUndo => DropIndexAsync($"index{administrator}", usesCli),
            <= 4 => DeclareIndexAsync($"index{administrator}", $"field{number}", usesCli),
            _ => GrantAsync($"token:team{administrator}", $"team{number % 3}", isGranted: !isUndo, usesCli),
        };
    }

    private Task SetOptionAsync(string bucket, int warnSiblings, bool usesCli) => ChangeAsync(
        Rule.OptionsHold, bucket,
        () => usesCli
            ? commands.RunAsync(["admin", "bucket", bucket, "--warn-siblings", $"{warnSiblings}"])
            : commands.SendAsync(HttpMethod.Patch, $"/admin/buckets/{bucket}", new { warnSiblings }),
        $"/admin/buckets/{bucket}", shown => (int?)shown.Json["warnSiblings"] == warnSiblings);

    private Task DeclareIndexAsync(string index, string path, bool usesCli) => ChangeAsync(
        Rule.OptionsHold, index,
        () => usesCli
            ? commands.RunAsync(["admin", "index", Shared, index, "--path", path])
            : commands.SendAsync(HttpMethod.Put, $"/admin/buckets/{Shared}/indexes/{index}", new { path }),
        readBack: null, _ => true);

    // The index may never have been declared.
    private Task<Reply> DropIndexAsync(string index, bool usesCli) => usesCli
        ? commands.RunAsync(["admin", "drop-index", Shared, index], new Refusal(2, "no index"))
        : commands.SendAsync(HttpMethod.Delete, $"/admin/buckets/{Shared}/indexes/{index}", null, new Refusal(404, "no-index"));

    private Task GrantAsync(string credential, string bucket, bool isGranted, bool usesCli)
    {
        return ChangeAsync(Rule.GrantsHold, credential, RunAsync, "/admin/grants", shown => isGranted == IsListed(shown));

        Task<Reply> RunAsync() => (isGranted, usesCli) switch
        {
            (true, true) => commands.RunAsync(["admin", "grant", credential, "read", "--bucket", bucket]),
            (true, false) => commands.SendAsync(HttpMethod.Post, "/admin/grant", new { credential, right = "read", bucket }),
            (false, true) => commands.RunAsync(
                ["admin", "revoke", credential, "--bucket", bucket], new Refusal(2, "has no grant")),
            (false, false) => commands.SendAsync(
                HttpMethod.Post, "/admin/revoke", new { credential, bucket }, new Refusal(409, "has no grant")),
        };

        bool IsListed(Reply shown) => shown.Json["grants"]!.AsArray()
            .Any(grant => (string?)grant!["credential"] == credential && (string?)grant["bucket"] == bucket
                && (string?)grant["right"] == "read");
    }

    // A change that has reached all nodes shows on any of them.
    private async Task ChangeAsync(Rule rule, string subject, Func<Task<Reply>> change, string? readBack, Func<Reply, bool> holds)
    {
        var start = logbook.Now;
        var reply = await change();
        lock (_gate)
        {
            if (reply.MayPassLater || reply.WasRepeated) _inDoubt.Add(subject);
            if (!reply.IsDone || _inDoubt.Contains(subject)) return;
        }
        if (readBack is null) return;
        var shown = await commands.SendAsync(HttpMethod.Get, readBack);
        // A node that has lost its disk learns the cluster's state again.
        if (shown.IsDone && !logbook.HasOutageSince(start))
            logbook.Judge(rule, holds(shown), $"the last change of {subject} does not show: {shown}");
    }

    private Task ToggleTtlAsync(bool usesCli)
    {
        _expires = !_expires;
        var seconds = _expires ? Workload.BriefTtl : 0;
        var ttlMs = (long)(1000 * seconds);
        var change = new Operation(Verb.SetTtl, new Key(Workload.Brief, ""))
        {
            Ttl = _expires ? seconds : double.PositiveInfinity,
        };
        return RecordAsync(change, () => usesCli
            ? commands.RunOnceAsync(["admin", "bucket", Workload.Brief, "--ttl", _expires ? $"{seconds}s" : "never"])
            : commands.SendOnceAsync(HttpMethod.Patch, $"/admin/buckets/{Workload.Brief}", new { ttlMs }));
    }

    private Task DropAsync() => RecordAsync(
        new Operation(Verb.Drop, new Key(Workload.Scratch, "")),
        () => commands.RunOnceAsync(["admin", "drop-bucket", Workload.Scratch, "--yes"]));

    private async Task RecordAsync(Operation command, Func<Task<Reply>> run)
    {
        workload.History.Begin(command);
        var reply = await run();
        command.Ending = reply.IsDone ? Ending.Ok : Ending.Unknown;
        command.Names = reply.IsDone && !reply.ReachedAll ? ["some"] : [];
        workload.History.End(command);
    }
}
