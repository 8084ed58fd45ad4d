using System.CommandLine;
using Dynamo.Cli.Feed;
using Dynamo.Cli.Options;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client.Indexes;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo find`.</summary>
internal sealed class FindCommand
{
    private readonly Argument<string> _index = new("index") { Description = "The index's name." };
    private readonly Argument<string?> _term =
        new("term") { Description = "The field's value.", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<string?> _bucket = CommandLine.Bucket();
    private readonly Option<string?> _prefix =
        new("--prefix") { Description = "Only sort fields that begin with this text." };
    private readonly Option<string?> _from = new("--from") { Description = "The lowest sort field, included." };
    private readonly Option<string?> _above =
        new("--above") { Description = "Only higher sort fields; in place of --from." };
    private readonly Option<string?> _to = new("--to") { Description = "The highest sort field, included." };
    private readonly Option<string?> _below = new("--below") { Description = "Only lower sort fields; in place of --to." };
    private readonly Option<bool> _descending = CommandLine.Flag("--descending", "Start at the highest sort field.");
    private readonly Option<string?> _after = new("--after") { Description = "Resume from this page token." };
    private readonly Option<bool> _catchUp = CommandLine.Flag("--catch-up", "Wait until the index has all earlier writes.");
    private readonly ClusterOptions _cluster = new();
    private readonly FilterOptions _filter = new();

    private readonly Option<bool> _unreadable =
        CommandLine.Flag("--unreadable", "In place of a term: find the values that the index cannot read.");

    private readonly Option<bool> _allowStale =
        CommandLine.Flag("--allow-stale", "Read an index that is behind without catching up, and warn on stderr.");

    private readonly Option<int?> _limit =
        CommandLine.Number("--limit", "Print at most this many matches, then a token for --after on stderr. Default: all.");

    public static Command Create() => new FindCommand().Build();

    private Command Build()
    {
        const string description =
            "Prints the matches of a declared index, a line each: the key, its sort key and each sibling, "
            + "separated by tabs. --json prints exact values and contexts. See docs/use/indexes.md.";
        var command = new Command("find", description)
        {
            _index, _term, _bucket, _prefix, _from, _above, _to, _below, _descending, _limit, _after, _catchUp, _unreadable,
            _allowStale,
        };
        foreach (var option in _filter.All) command.Options.Add(option);
        _cluster.AddTo(command).SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var (query, total, isJson) = (QueryOf(parsed), _filter.OfTotal(parsed), _cluster.IsJson(parsed));
        var options = _cluster.Client(parsed) with { Contacts = [.. await _cluster.ContactsAsync(parsed, cancellation)] };
        var dynamo = await Connections.ClientAsync(options with { Timeout = _cluster.Timeout(parsed) }, cancellation);
        var (bucket, name) = (parsed.GetValue(_bucket) ?? StorageKey.DefaultBucket, parsed.GetValue(_index)!);
        if (total is not null)
            return FilterOptions.Print(await LookupTotal.ReadAsync(dynamo, bucket, name, query, total, cancellation), isJson);
        var index = dynamo.DeclaredIndex(bucket, name);
        await PagePrinter.PrintAsync(
            query.Limit, parsed.GetValue(_after),
            (size, token) => index.FindPageAsync(query with { Limit = size }, token, cancellation),
            item => [isJson ? FeedText.JsonOf(new(item.Key, item.Result)) : FeedText.FieldsOf(new(item.Key, item.Result))],
            cancellation, whyStale: "the index is behind, or its state is unknown");
        return ExitCodes.Done;
    }

    private IndexQuery QueryOf(ParseResult parsed)
    {
        var (term, limit) = (parsed.GetValue(_term), parsed.GetValue(_limit));
        if (term is null != parsed.GetValue(_unreadable)) throw new UsageException("give either a term or --unreadable");
        if (limit < 1) throw new UsageException($"--limit must be at least 1 (got {limit})");
        return (term is null ? IndexQuery.Unreadable : new(term)) with
        {
            Prefix = parsed.GetValue(_prefix),
            From = parsed.GetValue(_from),
            Above = parsed.GetValue(_above),
            To = parsed.GetValue(_to),
            Below = parsed.GetValue(_below),
            Descending = parsed.GetValue(_descending),
            Limit = limit,
            Filter = _filter.OfPages(parsed),
            CatchUp = parsed.GetValue(_catchUp),
            AllowStale = parsed.GetValue(_allowStale),
        };
    }
}
