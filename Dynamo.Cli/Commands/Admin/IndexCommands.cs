using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;
using Dynamo.Client.Documents;
using Dynamo.Client.Indexes;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin index` and `drop-index`.</summary>
internal static class IndexCommands
{
    public static Command Index()
    {
        var bucket =
            new Argument<string?>("bucket") { Description = "The bucket's name.", Arity = ArgumentArity.ZeroOrOne };
        var name = new Argument<string?>("index") { Description = "The index's name.", Arity = ArgumentArity.ZeroOrOne };
        var path = new Option<string?>("--path")
        {
            Description = "The JSON field, such as address.city. An array gives several terms."
        };
        var folds = CommandLine.Flag("--ignore-case", "Terms that differ only in case are equal.");
        var sort = new Option<string?>("--sort-path")
        {
            Description = "The field that orders a term's matches, and allows ranges."
        };
        var type = new Option<string?>("--sort-type") { Description = "The type of that field. --sort-path needs it." }
            .AcceptOnlyFromAmong(IndexDeclaration.SortWords);
        const string description = "Declares an index that the cluster keeps, or shows indexes if --path is not given. "
            + "A changed declaration rebuilds the index. See docs/use/indexes.md.";
        return AdminCall.Make(new Command("index", description) { bucket, name, path, folds, sort, type }, async call =>
        {
            var names = (Bucket: call.Get(bucket), Index: call.Get(name));
            if (!call.Get(folds) && (call.Get(path) ?? call.Get(sort) ?? call.Get(type)) is null)
                return await ShowAsync(call, (await call.FindFormedAsync()).Contact, names, change: null);
            if (names is not ({ } source, { } index) || call.Get(path) is not { } field)
                throw new UsageException("a declaration needs a bucket, the index's name and --path");
            var declaration = new IndexDeclaration(field) { IgnoresCase = call.Get(folds), SortPath = call.Get(sort) };
            var (contact, change) = await SetAsync(call, source, index, declaration.WithSortWord(call.Get(type)));
            return await ShowAsync(call, contact, names, change);
        });
    }

    public static Command Drop()
    {
        var bucket = new Argument<string>("bucket") { Description = "The bucket's name." };
        var name = new Argument<string>("index") { Description = "The index's name." };
        var command = new Command("drop-index", "Drops a declared index, and frees its entries.") { bucket, name };
        return AdminCall.Make(command, async call =>
        {
            var (_, change) = await SetAsync(call, call.Get(bucket)!, call.Get(name)!, declaration: null);
            if (call.IsJson) JsonLine.PrintDocument(IndexesDocument.Of([], change));
            else Console.Out.WriteLine($"dropped the index {call.Get(name)}; the bucket's feed stays on");
            return ExitCodes.Done;
        });
    }

    public static string LineOf(IndexInfo index, IndexNotes notes) => TerminalText.Line(
        $"index {index.Bucket}/{index.Name} on {index.Declaration}: {index.Status}"
        + (index.Followers.Count > 0 ? $"; followed by {string.Join(", ", index.Followers)}" : "")
        + (index.Unreadable == 0 ? "" : $"; {index.Unreadable}{(index.Unreadable >= IndexInfo.MaxUnreadable ? " or more" : "")} "
            + $"unreadable (see '{index.UnreadableCommand}')")
        + (index.Failure is null ? "" : $"; {index.Failure}")
        + (notes.Of(index.Bucket, index.Name) is { } note ? $"; {note}" : ""));

    private static async Task<(NodeAddress, ChangedBucket)> SetAsync(
        AdminCall call, string bucket, string name, IndexDeclaration? declaration)
    {
        var (contact, _) = await call.FindFormedAsync();
        var change = await call.Admin.SetIndexAsync(contact, bucket, name, declaration, call.Timeout, call.Cancellation);
        call.Steps.Done($"index {name}");
        UnreachedNodes.Warn(change.Unreached);
        return (contact, change);
    }

    private static async Task<int> ShowAsync(
        AdminCall call, NodeAddress contact, (string? Bucket, string? Index) names, ChangedBucket? change)
    {
        var here = await call.Admin.DirectoryAsync(contact, call.Timeout, call.Cancellation);
        var checking = call.Admin.IndexNotesAsync(contact, here, names.Bucket, call.Timeout, call.Cancellation);
        var shown = (await call.Admin.IndexesInAsync(here, call.Timeout, call.Cancellation))
            .Where(index => index.Bucket == (names.Bucket ?? index.Bucket) && index.Name == (names.Index ?? index.Name))
            .ToArray();
        var notes = await checking;
        if (shown.Length == 0 && names is ({ } bucket, { } name))
            throw MissingIndex.Refusal(here.State, bucket, name);
        if (call.IsJson) JsonLine.PrintDocument(IndexesDocument.Of(shown, change, notes));
        else Console.Out.WriteLine(
            string.Join(Environment.NewLine, shown.Select(index => LineOf(index, notes)).DefaultIfEmpty("no index is declared")));
        return ExitCodes.Done;
    }
}
