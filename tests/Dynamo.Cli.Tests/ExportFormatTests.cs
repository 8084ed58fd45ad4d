using System.Text;
using Dynamo.Cli.Bulk;
using Dynamo.Cli.Input;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.DataTypes;

namespace Dynamo.Cli.Tests;

public sealed class ExportFormatTests
{
    private static readonly byte[][] Pieces =
    [
        [0xFF],
        .. "a|'|\"|,|;| |\n|\r|\t|\0|\e|\u009b|\u007f|=|7|base64:|\\|ä|😀|\uFEFF|\uFFFD|\uFFFF|\u2028|#|{"
            .Split('|').Select(Encoding.UTF8.GetBytes),
    ];

    [Fact]
    public void An_unset_register_is_not_exported()
    {
        var unset = new GetResult([], DynamoContext.None, 2) { Data = [new RegisterData(null)] };
        var withCounter = unset with { Data = [new CounterData(1), .. unset.Data] };

        Assert.Null(KeyRecord.Of("k", unset, DateTimeOffset.UnixEpoch));
        Assert.Equal(new CounterData(1), KeyRecord.Of("k", withCounter, DateTimeOffset.UnixEpoch)!.Values.Single().Data);
    }

    [Theory]
    [InlineData(FileFormat.JsonLines, false)]
    [InlineData(FileFormat.JsonLines, true)]
    [InlineData(FileFormat.Csv, false)]
    [InlineData(FileFormat.Csv, true)]
    public void Any_record_survives_export_and_import(string format, bool hasItems)
    {
        var random = new Random(1);
        var records = Enumerable.Range(0, 2000).Select(i => new KeyRecord(
            new DynamoKey(Bytes(1), i % 2 == 0 ? "=b\e" : "default")
            {
                Sort = hasItems && i % 3 > 0 ? new DynamoSortKey(Bytes(1)) : default(DynamoSortKey?),
            },
            [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => Value())])).ToArray();
        var file = new MemoryStream();
        using (var writer = RecordWriter.Create(file, format, hasItems))
            foreach (var record in records) writer.Write(record);

        var text = Encoding.UTF8.GetString(file.ToArray());
        Assert.DoesNotContain(text, c => char.IsControl(c) && c is not ('\r' or '\n'));
        using var input = new TextInput(new MemoryStream(file.ToArray()));
        var rows = new RecordReader(input, new FileLayout(), Assert.Fail).Read().ToArray();
        Assert.All(rows, row => Assert.Null(row.Error));
        Assert.Equal(records.SelectMany(Flatten), rows.SelectMany(row => Flatten(row.Record!)));

        byte[] Bytes(int min = 0) => [.. random.GetItems(Pieces, random.Next(min, 4)).SelectMany(piece => piece)];

        RecordValue Value() => random.Next(6) switch
        {
            0 => new(default, new CounterData(-random.NextInt64())),
            1 => new(default, new RegisterData(Bytes())),
            2 => new(default, new MapData(new Dictionary<DynamoField, DynamoData>
            {
                [new("x", DynamoFieldType.Set)] = new SetData([Bytes(), Bytes()]),
                [new("x", DynamoFieldType.Flag)] = new FlagData(true),
            })),
            3 => new(Bytes(), null, "a/b; a=\"b\"", "gzip", DateTimeOffset.FromUnixTimeMilliseconds(random.Next())),
            _ => new(Bytes()),
        };

        static IEnumerable<(DynamoKey, string, RecordValue)> Flatten(KeyRecord record) =>
            record.Values.Select(v => (record.Key, Convert.ToHexString(v.Bytes.Span), v with { Bytes = default }));
    }

    [Theory]
    [InlineData("'", "=1+1", "+49 30", "-1", "@A1", " =1", "007", "1E5", "1/2", "$5", "TRUE", "SEPT2", "Mar 1", "#N/A")]
    [InlineData("", "cart:1", "Zoë", "{\"a\":1}", "")]
    public void Cells_stay_text_in_a_spreadsheet(string prefix, params string[] values) => Assert.All(values, value =>
        Assert.Equal(prefix + value, RecordCsv.Write(new KeyRecord("k", [new(Encoding.UTF8.GetBytes(value))]))[2]));

    // 0.6.0 refuses an unknown JSON field, and a further CSV column unless all of its own columns are there.
    [Theory]
    [InlineData(FileFormat.JsonLines, null, "{\"bucket\":\"default\",\"key\":\"k\",\"value\":\"v\"}\n")]
    [InlineData(FileFormat.JsonLines, "s", "{\"bucket\":\"default\",\"key\":\"k\",\"sort\":\"s\",\"value\":\"v\"}\n")]
    [InlineData(FileFormat.Csv, null,
        "\uFEFFbucket,key,value,type,contentType,contentEncoding,expires,siblings\r\ndefault,k,v,,,,,\r\n")]
    [InlineData(FileFormat.Csv, "s",
        "\uFEFFbucket,key,sort,value,type,contentType,contentEncoding,expires,otherSiblings\r\ndefault,k,s,v,,,,,\r\n")]
    public void Only_items_change_the_format(string format, string? sort, string expected)
    {
        var key = sort is null ? new DynamoKey("k") : new DynamoKey("k") { Sort = sort };
        var file = new MemoryStream();
        using (var writer = RecordWriter.Create(file, format, hasSortColumn: sort is not null))
            writer.Write(new KeyRecord(key, [new("v"u8.ToArray())]));
        Assert.Equal(expected, Encoding.UTF8.GetString(file.ToArray()));
    }

    [Fact]
    public void An_item_is_never_written_under_a_header_without_a_sort_column()
    {
        using var writer = RecordWriter.Create(new MemoryStream(), FileFormat.Csv);
        var item = new KeyRecord(new DynamoKey("k") { Sort = "s" }, [new("v"u8.ToArray())]);
        Assert.EndsWith("export again", Assert.Throws<FailedException>(() => writer.Write(item)).Message);
    }

    [Theory]
    [InlineData(".gz", "1F8B", "")]
    [InlineData(".gz", "1F8B", "one line")]
    [InlineData(".zst", "28B52FFD", "")]
    [InlineData(".ZST", "28B52FFD", "one line")]
    public async Task An_export_is_compressed_as_its_extension_says_also_if_it_is_empty(string extension, string magic, string text)
    {
        var file = await CompressedAsync(extension, text);

        Assert.StartsWith(magic, Convert.ToHexString(file), StringComparison.Ordinal);
        Assert.Equal(text, TextOf(file));
        Assert.Equal(FileFormat.Csv, FileFormat.Of($"all.csv{extension}"));
    }

    [Fact]
    public async Task A_Zstandard_file_is_read_whole_or_refused()
    {
        var text = string.Join('\n', Enumerable.Range(0, 100));
        var file = await CompressedAsync(".zst", text);

        Assert.Equal(text + text, TextOf([.. file, .. file]));
        Assert.Throws<InvalidDataException>(() => TextOf([.. file, .. file[..2]]));
        for (var length = Compression.MagicBytes; length < file.Length; length++)
            Assert.Throws<InvalidDataException>(() => TextOf(file[..length]));
        file[file.Length / 2] ^= 1;
        Assert.Throws<InvalidDataException>(() => TextOf(file));
    }

    [Theory]
    [InlineData(".zst")]
    [InlineData(".gz")]
    public async Task A_damaged_second_frame_is_not_taken_for_the_end(string extension)
    {
        var file = await CompressedAsync(extension, "line\n");

        Assert.Equal("line\nline\n", TextOf([.. file, .. file]));
        Assert.Throws<InvalidDataException>(() => TextOf([.. file, 0xFF, .. file[1..]]));
    }

    private static async Task<byte[]> CompressedAsync(string extension, string text)
    {
        var path = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():n}{extension}");
        await ExportFile.WriteAsync(path, output => output.WriteAsync(Encoding.UTF8.GetBytes(text)).AsTask());
        var file = await File.ReadAllBytesAsync(path);
        File.Delete(path);
        return file;
    }

    private static string TextOf(byte[] file)
    {
        using var input = new TextInput(new MemoryStream(file));
        return input.Reader.ReadToEnd();
    }

    [Fact]
    public async Task A_failed_export_keeps_the_old_file()
    {
        var folder = Directory.CreateTempSubdirectory();
        var path = Path.Combine(folder.FullName, "all.jsonl");
        await File.WriteAllTextAsync(path, "old");
        await Assert.ThrowsAsync<TimeoutException>(() => ExportFile.WriteAsync(path, output =>
        {
            output.Write("new"u8);
            throw new TimeoutException();
        }));
        Assert.Equal("old", await File.ReadAllTextAsync(Assert.Single(folder.GetFiles()).FullName));
        folder.Delete(recursive: true);
    }
}
