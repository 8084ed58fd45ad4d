namespace Dynamo.Tests.Support;

/// <summary>How a command must end in a cluster with a fault.</summary>
internal enum CommandEnding
{
    /// <summary>It exits 0, and its effect shows at a healthy node.</summary>
    Done,

    /// <summary>It exits 0, and names the members that lack the change.</summary>
    NotReached,

    /// <summary>It exits 2.</summary>
    Refused,

    /// <summary>It exits 3.</summary>
    Fails,

    /// <summary>Either is right, because the command may or may not get past its contact to the healthy nodes.</summary>
    DoneOrFails,
}

/// <param name="Line">The words after <c>dynamo</c>. The test fills in the words in braces.</param>
/// <param name="NodeDown">One of three members is dead.</param>
/// <param name="CutOff">The contact reaches no other node, and the command reaches all.</param>
/// <param name="Proof">A command that shows the effect, and a pattern for its output. Null: the status is the result.</param>
internal sealed record CommandRow(
    string Line, CommandEnding NodeDown, CommandEnding CutOff, (string Line, string Pattern)? Proof = null);

/// <summary>
/// Every command of <c>dynamo</c>. <c>CommandTableTests</c> fails if one is missing, and <c>CommandOutcomeTests</c> runs
/// the rows, in this order.
/// </summary>
internal static class CommandTable
{
    private const CommandEnding Done = CommandEnding.Done;
    private const CommandEnding NotReached = CommandEnding.NotReached;
    private const CommandEnding Refused = CommandEnding.Refused;
    private const CommandEnding Fails = CommandEnding.Fails;
    private const CommandEnding DoneOrFails = CommandEnding.DoneOrFails;

    /// <summary>The commands that change a cluster, or wait for it.</summary>
    public static readonly CommandRow[] Rows =
    [
        new("put new apple", Done, DoneOrFails, ("get new", "^apple$")),
        new("delete doomed", Done, DoneOrFails, ("list --prefix doomed", "^$")),
        new("resolve twins", Done, DoneOrFails, ("get twins --raw", "^(one|two)$")),
        new("delete-items cart", Done, DoneOrFails, ("query cart", "^$")),
        new("import rows.csv --key id --value name", Done, DoneOrFails, ("get imported", "^Ada$")),
        new("export out.jsonl --bucket shop", Done, DoneOrFails),
        new("counter incr up 2", Done, DoneOrFails, ("counter get up", "^2$")),
        new("counter decr down 2", Done, DoneOrFails, ("counter get down", "^-2$")),
        new("set add tags red", Done, DoneOrFails, ("set get tags", "red")),
        new("set remove colours red", Done, DoneOrFails, ("set get colours", "^blue$")),
        new("register set name Ada", Done, DoneOrFails, ("register get name", "Ada")),
        new("flag on dark", Done, DoneOrFails, ("flag get dark", "^on$")),
        new("flag off lit", Done, DoneOrFails, ("flag get lit", "^off$")),
        new("map update user --assign city=Oslo", Done, DoneOrFails, ("map get user", "Oslo")),
        new("find city Oslo --bucket shop --catch-up", Done, DoneOrFails),
        new("watch --bucket shop --until-caught-up", Done, DoneOrFails),
        new("bench put --keys 10 --seconds 1 --warm-up 0", Done, DoneOrFails),

        new("admin transfers --wait", Done, Done),
        new("admin can-stop n2 --wait 1s", Fails, Fails),
        new("admin drain n3 --for 2s", Fails, DoneOrFails),
        new("admin drain n3 --off", Fails, Done),
        new("admin compact", Fails, DoneOrFails),
        new("admin rate 5MiB", Fails, DoneOrFails),
        new("admin accept-losses", Fails, DoneOrFails),
        new("admin old-records n3 --discard", Fails, DoneOrFails),
        new("admin backup later", Done, DoneOrFails, ("admin backup later --verify", "")),
        new("admin restore {backups} --bucket shop --into copy", Done, DoneOrFails, ("get ada --bucket copy", "Oslo")),
        new("admin undo {backups} --bucket shop --from 2000-01-01T00:00Z --until 2000-01-02T00:00Z --yes", Fails, Fails),

        new("admin bucket logs --warn-siblings 5", NotReached, NotReached),
        new("admin bucket logs --ttl 1h", NotReached, NotReached),
        new("admin bucket orders --protected on", NotReached, Fails),
        new("admin bucket names --linearizable on", Fails, Fails),
        new("admin index logs level --path level", NotReached, NotReached),
        new("admin drop-index shop city", NotReached, NotReached),
        new("admin drop-bucket logs --yes", Fails, Fails),
        new("admin grant token:reports read --bucket shop", NotReached, NotReached),
        new("admin revoke token:reports --bucket shop", Fails, Fails),
        new("admin grants --default deny", Fails, Fails),
        new("admin grants --default allow", NotReached, NotReached),

        new("admin init", Done, Done),
        new("admin replace n2 {spare}", NotReached, Refused),
        new("admin clear", NotReached, NotReached),
        new("admin force-remove n2 --yes", NotReached, NotReached),
        new("admin clear", NotReached, NotReached),
        new("admin join {spare}", NotReached, Refused),
        new("admin leave n2", NotReached, NotReached),
        new("admin commit --wait", Fails, Fails),

        new("admin link {west} --for 3s", Fails, Fails),
        new("admin sync west --for 3s", Fails, Fails),
        new("admin unlink west --for 3s", Fails, Fails),
        new("admin force-unlink west --yes", Done, Fails),
        new("admin split", NotReached, NotReached),
    ];

    /// <summary>The commands that ask the cluster once, and change nothing.</summary>
    public static readonly string[] Reads =
    [
        "get", "query", "list", "explain", "counter get", "set get", "register get", "flag get", "map get",
        "admin status", "admin ping", "admin ready", "admin ring", "admin hints", "admin verify", "admin top",
        "admin buckets", "admin plan",
    ];

    /// <summary>The commands that have no contact: they work on local files and processes, or run other commands.</summary>
    public static readonly string[] Local =
    [
        "up", "down", "shell", "completion", "admin salvage",
        "credentials init", "credentials issue", "credentials list", "credentials renew", "credentials revoke",
        "credentials ca extend", "credentials ca rekey", "credentials ca retire",
        "credentials token add", "credentials token list", "credentials token rotate", "credentials token retire",
        "credentials token remove",
    ];
}
