using Dynamo.Client.Admin;

namespace Dynamo.Http.Tests;

/// <summary>The CLI, the .NET library and HTTP administer the same things, or the table says why not.</summary>
public sealed class AdminParityTests(HttpNode node) : IClassFixture<HttpNode>
{
    private const string Heading = "### dynamo admin ";
    private const string InBackupPackage = "none: in the package Dynamo.Backup";
    private const string NeedsFiles = "none: it uses the caller's files or S3 credentials";
    private const string RunsLong = "none: the caller drives it, and it outlasts a request";
    private const string NoRouteYet = "none: not built, because it is a rare step for an operator at a terminal";

    private static readonly (string Command, string Call, string Route)[] Table =
    [
        ("ping", "PingAsync", "GET /health/live"),
        ("status", "StatusAsync", "GET /admin/status"),
        ("ring", "RingAsync", "GET /admin/ring"),
        ("transfers", "TransfersAsync", "GET /admin/transfers"),
        ("hints", "HintsAsync", "GET /admin/hints"),
        ("verify", "VerifyAsync", RunsLong),
        ("bucket", "ChangeBucketAsync", "PATCH /admin/buckets/{bucket}"),
        ("init", "InitAsync", RunsLong),
        ("join", "JoinAsync", "POST /admin/join"),
        ("leave", "LeaveAsync", "POST /admin/leave"),
        ("replace", "ReplaceAsync", "POST /admin/replace"),
        ("force-remove", "ForceRemoveAsync", "POST /admin/force-remove"),
        ("plan", "PlanAsync", "POST /admin/plan"),
        ("commit", "CommitAsync", "POST /admin/commit"),
        ("clear", "ClearAsync", "POST /admin/clear"),
        ("drain", "DrainAsync", "POST /admin/drain"),
        ("backup", InBackupPackage, NeedsFiles),
        ("restore", InBackupPackage, NeedsFiles),
        ("undo", "none: it needs a person to read its forecast", NeedsFiles),
        ("salvage", "none: it reads a stopped node's directory", NeedsFiles),
        ("index", "DeclareIndexAsync", "PUT /admin/buckets/{bucket}/indexes/{index}"),
        ("drop-index", "DropIndexAsync", "DELETE /admin/buckets/{bucket}/indexes/{index}"),
        ("buckets", "BucketSizesAsync", "GET /admin/buckets"),
        ("drop-bucket", "DropBucketAsync", RunsLong),
        ("compact", "CompactAsync", RunsLong),
        ("rate", "MoveRateAsync", NoRouteYet),
        ("accept-losses", "AcceptLossesAsync", NoRouteYet),
        ("old-records", "RestoreOldRecordsAsync", RunsLong),
        ("link", "LinkAsync", NoRouteYet),
        ("sync", "SyncAsync", RunsLong),
        ("unlink", "UnlinkAsync", RunsLong),
        ("force-unlink", "ForceUnlinkAsync", NoRouteYet),
        ("can-stop", "StopObstaclesAsync", "GET /health/can-stop"),
        ("ready", "StatusAsync", "GET /health/ready"),
        ("split", "SplitAsync", NoRouteYet),
        ("grant", "GrantAsync", "POST /admin/grant"),
        ("revoke", "RevokeAsync", "POST /admin/revoke"),
        ("grants", "GrantsAsync", "GET /admin/grants"),
        ("top", "none: not public, because its sketches may change", "GET /admin/top"),
    ];

    // A test of the CLI keeps its reference page true.
    [Fact]
    public void The_table_has_every_admin_command() => Assert.Equal(
        File.ReadLines(Path.Combine(AppContext.BaseDirectory, "cli.md"))
            .Where(line => line.StartsWith(Heading, StringComparison.Ordinal)).Select(line => line[Heading.Length..]).Order(),
        Table.Select(row => row.Command).Order());

    [Fact]
    public void Each_call_is_public() => Assert.Empty(
        Named(Table.Select(row => row.Call)).Except(typeof(DynamoAdmin).GetMethods().Select(method => method.Name)));

    [Fact]
    public async Task Each_route_is_served()
    {
        var served = from path in (await node.GetAsync("/openapi/v1.json")).Json.GetProperty("paths").EnumerateObject()
                     from method in path.Value.EnumerateObject()
                     select $"{method.Name.ToUpperInvariant()} {path.Name}";

        Assert.Empty(Named(Table.Select(row => row.Route)).Except(served));
    }

    private static IEnumerable<string> Named(IEnumerable<string> cells) =>
        cells.Where(cell => !cell.StartsWith("none: ", StringComparison.Ordinal));
}
