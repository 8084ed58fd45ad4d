using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;
using Dynamo.Client.Documents;
using Dynamo.Core.Access;
using Dynamo.Core.Membership;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin grant`, `revoke` and `grants`.</summary>
internal static class GrantCommands
{
    public static Command Give()
    {
        var command = new Command("grant", "Gives a client's credential access to buckets, and confines it to its grants.");
        var target = AddTarget(command);
        var right = new Argument<string>("right") { Description = "read, or write, which includes read." };
        command.Add(right);
        return AdminCall.Make(command, call =>
        {
            var grant = (target(call) with { Right = call.Get(right) }).ToGrant();
            return RunAsync(call, grant.Credential, contact =>
                call.Admin.GrantAsync(contact, grant, call.Timeout, call.Cancellation));
        });
    }

    public static Command Revoke()
    {
        const string description = "Revokes a grant. A credential whose last grant is revoked has no access. "
            + "Exits 3 if a node is not reached.";
        var command = new Command("revoke", description);
        var target = AddTarget(command);
        var all = CommandLine.Flag("--all", "All grants of the credential.");
        command.Add(all);
        return AdminCall.Make(command, call =>
        {
            var (credential, grant) = (target(call).Credential ?? "", target(call).ToRevocation(call.Get(all)));
            return RunAsync(call, credential, contact => grant is null
                ? call.Admin.RevokeAllAsync(contact, credential, call.Timeout, call.Cancellation)
                : call.Admin.RevokeAsync(contact, grant, call.Timeout, call.Cancellation));
        });
    }

    public static Command List()
    {
        var fallback = new Option<string?>("--default")
        {
            Description = "Set the access of clients that never had a grant: allow or deny. "
                + "With deny, exits 3 if a node is not reached.",
        };
        return AdminCall.Make(new Command("grants", "Lists the grants.") { fallback }, call =>
        {
            var word = call.Get(fallback);
            if (word is not (null or "allow" or "deny")) throw new UsageException("--default must be allow or deny");
            return RunAsync(call, credential: null, contact => word is null
                ? call.Admin.GrantsAsync(contact, call.Timeout, call.Cancellation)
                : call.Admin.SetDenyByDefaultAsync(contact, word == "deny", call.Timeout, call.Cancellation));
        });
    }

    private static Func<AdminCall, GrantDocument> AddTarget(Command command)
    {
        var credential = new Argument<string>("credential")
        {
            Description = $"{Credentials.Syntax}, with the common names (CN) of the CA and the certificate.",
        };
        var bucket = new Option<string?>("--bucket") { Description = "This bucket." };
        var prefix = new Option<string?>("--prefix") { Description = "The buckets whose names begin with this text." };
        var everyBucket = CommandLine.Flag("--all-buckets", "Every bucket: the empty prefix.");
        var metrics = CommandLine.Flag("--metrics", "The route /metrics, whose labels name buckets.");
        command.Add(credential);
        foreach (var option in (Option[])[bucket, prefix, everyBucket, metrics]) command.Add(option);
        return call => new(call.Get(credential), Right: null, call.Get(bucket), PrefixOf(call), call.Get(metrics));

        string? PrefixOf(AdminCall call) => (call.Get(prefix), call.Get(everyBucket)) switch
        {
            // An unset shell variable must not open every bucket.
            ("", _) => throw new UsageException("--prefix is empty: use --all-buckets for every bucket"),
            (not null, true) => throw new UsageException("--prefix and --all-buckets cannot be combined"),
            var (given, isAll) => isAll ? "" : given,
        };
    }

    /// <param name="credential">The table shows only its grants; null: all.</param>
    private static async Task<int> RunAsync(
        AdminCall call, string? credential, Func<NodeAddress, Task<GrantReport>> command)
    {
        var report = await command((await call.FindFormedAsync()).Contact);
        foreach (var warning in report.Warnings) LiveLine.Warn($"warning: {warning}");
        UnreachedNodes.Warn(report.Unreached, "they enforce their former grants until gossip reaches them");
        if (call.IsJson) JsonLine.PrintDocument(GrantsDocument.Of(report));
        else Print(report, credential);
        return ExitCodes.Done;
    }

    private static void Print(GrantReport report, string? credential)
    {
        var table = Tables.New(("credential", false), ("right", false), ("on", false));
        foreach (var grant in report.Grants.Where(grant => credential is null || grant.Credential == credential))
            table.Add(
                grant.Credential, grant.Right == AccessRight.None ? "revoked" : Grant.WordOf(grant.Right), grant.Target);
        if (table.Rows.Count > 0) Tables.Print(table);
        Console.Out.WriteLine($"a client that never had a grant may use {(report.DeniesByDefault ? "no" : "every")} bucket");
    }
}
