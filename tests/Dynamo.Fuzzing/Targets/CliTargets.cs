using System.CommandLine;
using System.Text;
using System.Text.Json;
using Dynamo.Cli.Bulk;
using Dynamo.Cli.Commands;
using Dynamo.Cli.Commands.Admin;
using Dynamo.Cli.Commands.Data;
using Dynamo.Cli.Input;
using Dynamo.Cli.Local;
using Dynamo.Cli.Options;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;

namespace Dynamo.Fuzzing.Targets;

/// <summary>The command line.</summary>
internal static class CliTargets
{
    private static readonly ClusterFolder Folder = new("folder");

    /// <summary>cluster.json: `dynamo up` writes files of the names that are in it.</summary>
    public static readonly Target ClusterFiles = new("cluster-files", input =>
    {
        try
        {
            var cluster = ClusterFolder.Parse(Encoding.UTF8.GetString(input));
            var folder = Path.GetFullPath(Folder.Path) + Path.DirectorySeparatorChar;
            return () =>
            {
                foreach (var node in cluster.Nodes)
                    foreach (var file in (string[])[Folder.ConfigOf(node.Name), Folder.GeneratedConfigOf(node.Name), Folder.LogOf(node.Name), Folder.DataOf(node.Name)])
                        Target.Demand(file.StartsWith(folder, StringComparison.Ordinal) && file.Length > Folder.DataOf("").Length, $"a node '{node.Name}' has files outside of the folder");
            };
        }
        catch (Exception e) when (e is JsonException or FormatException)
        {
            return null;
        }
    }, () => [ByteNotes.Text("""{"name":"dynamo","engine":"sqlite","nodes":[{"name":"n1","address":"127.0.0.1:7100","processId":7,"startedAt":8,"httpPort":8100}],"founders":["n1"],"settings":{"akka.loglevel":"INFO"}}""")])
    {
        Words = [.. new[] { "null", "[", "]", "{", "}", "..", "/", "\\u0000", "[::1]:1", "\"name\":\"..\"" }.Select(ByteNotes.Text)],
    };

    /// <summary>A file for `dynamo import`: an export, or rows with the key "id". A leading 7: no header.</summary>
    public static readonly Target ImportFiles = new("import-files", input =>
    {
        try
        {
            using var text = new TextInput(new MemoryStream(input));
            var layout = new FileLayout(input.AsSpan().IndexOf("id"u8) < 0 ? [] : ["id"])
            {
                Columns = input is [(byte)'7', ..] ? ["id", "v"] : [],
                Array = input.AsSpan().IndexOf("rows"u8) < 0 ? null : "page.rows",
            };
            var rows = new RecordReader(text, layout, _ => { }).Read().ToList();
            return () => Target.Demand(rows.DistinctBy(row => row.Place).Count() == rows.Count, "a line number repeats");
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }, () => new[]
    {
        """{"key":{"base64":"/w=="},"value":"v","expires":"2030-01-01T00:00:00Z","siblings":[{"value":""}]}""",
        """{"bucket":"b","key":"k","type":"map","value":[{"field":"f","type":"set","value":["a"]}]}""",
        "bucket,key,value,type,contentType,contentEncoding,expires,siblings\nb,base64:/w==,'1,counter,,,,[]\n",
        """[{"id":{"$oid":"a1"}},{"id":{"$binary":{"base64":"AA==","subType":"04"}}}]""", "{\n\"id\":1}{\"id\":2}",
        """{"Item":{"id":{"N":"1"},"m":{"M":{"l":{"L":[{"NS":["2"]},{"NULL":true}]}}}}}""", "key,value\n'1,'a",
        """{"old":[[1]],"page":{"n":2,"rows":[{"id":1},{"id":2}]}}""",
        "7;id\n8;\"a;b\"\n",
        "title\r\nid;name\r\n1;\"a\"\"b\"\r\n", "{\"id\":1}\n{\"id\":\"\\ud83d\\ude00\"}",
    }.Select(ByteNotes.Text))
    {
        FreeBytes = 2 << 20,
        BytesPerByte = 5000,
    };

    private static readonly RootCommand Root = new("dynamo")
    {
        UpCommand.Create(), DownCommand.Create(), PutCommand.Create(), GetCommand.Create(), DeleteCommand.Create(), ResolveCommand.Create(), ListCommand.Create(),
        CounterCommand.Create(), SetCommand.Create(), RegisterCommand.Create(), FlagCommand.Create(), MapCommand.Create(), ExplainCommand.Create(), AdminCommand.Create(), BenchCommand.Create(),
        WatchCommand.Create(),
    };

    /// <summary>A line of `dynamo shell`: its words, options and numbers. What a command then does is not part of it.</summary>
    public static readonly Target Words = new("command-lines", input =>
    {
        var line = Encoding.UTF8.GetString(input);
        try
        {
            var words = ShellWords.Of(line);
            var parsed = Invocation.Parse(Root, words);
            if (parsed.Errors.Count > 0)
            {
                var mistake = CommandLine.Mistake(parsed);
                Target.Demand(mistake.Length > 0 && !mistake.Contains('\n', StringComparison.Ordinal), $"an error that is not one line: {mistake}");
            }
            foreach (var word in words) _ = GivenSetting.Hocon(GivenSetting.Parse(word).Value);
            return () => { };
        }
        catch (UsageException)
        {
            return null;
        }
    }, () => new[]
    {
        "put cart 'two words' --ttl 30m --timeout 500ms -w 2", "get --hex ff00 --json --contact 127.0.0.1:7100", "up --nodes 5 --set dynamo.limits.value-bytes=8MiB", "map cart visits=+1",
        "admin bucket logs --n 3", "bench --clients 10 --seconds 1", "dynamo.limits.value-bytes=8MiB akka.loglevel=INFO",
        "admin bucket shop --feed 24h", "watch --bucket shop --from now --cursor-file c --until-caught-up",
    }.Select(ByteNotes.Text))
    {
        FreeBytes = 1 << 20,
        BytesPerByte = 2000,
        Words = [.. new[] { "--ttl ", "--feed ", "--timeout ", "--nodes ", "--set ", "--contact ", "--hostname ", "--", "\"", "'", "\\", "=", "@", "NaN", "1e999ms", "-1", "99999999999999999999", "0d" }.Select(ByteNotes.Text)],
    };
}
