using System.IO.Compression;
using System.Text;
using Dynamo.Cli.Bulk;
using Dynamo.Cli.Input;
using Dynamo.Core.Wire;

namespace Dynamo.Cli.Tests;

/// <summary>Files as people save them give the clean result, or an error that names the cause.</summary>
public sealed partial class ImportFileTests
{
    private static readonly FileLayout ById = new("id");
    private static readonly string[] Clean = ["""007={"id":"007","name":"Zoë"}""", """8={"id":"8","name":"a,b"}"""];

    [Theory]
    [InlineData("id,name\n007,Zoë\n8,\"a,b\"")]
    [InlineData("id;name\r\n007;Zoë\r\n\r\n;\r\n8;a,b\r\n")]
    [InlineData("id\tname\r007\tZoë\r8\ta,b\r")]
    [InlineData("id, \"name\"\n007, Zoë\n8, \"a,b\"")]
    [InlineData("sep=|\nid|name\n007|Zoë\n8|a,b\n")]
    [InlineData("Customers, by id\n;;\n id ;name;\n007;Zoë;\n8;a,b;\n")]
    [InlineData("id\n;id;name\n;007;Zoë\n;8;a,b\n")]
    [InlineData("\n {\"id\":\"007\",\"name\":\"Zoë\"}\r\n\r\n{\"id\":\"8\",\"name\":\"a,b\"}")]
    [InlineData("[{\"id\":\"007\",\"name\":\"Zoë\"},{\"id\":\"8\",\"name\":\"a,b\"}]")]
    [InlineData("\n[\r\n {\"id\":\"007\",\"name\":\"Zoë\"},\r\n {\"id\":\"8\",\"name\":\"a,b\"}\r\n]\r\n")]
    public void Layouts_and_encodings_give_the_same_records(string text)
    {
        foreach (var encoding in (Encoding[])[Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode])
        {
            byte[] marked = [.. encoding.Preamble, .. encoding.GetBytes(text)];
            Assert.All([marked, Gzip(marked)], file => Assert.Equal(Clean, Read(file, ById)));
            Assert.Equal(Clean, Read(encoding.GetBytes(text), ById, encoding));
        }
    }

    [Fact]
    public void A_delimiter_need_not_be_ASCII() => Assert.Equal(
        Read("id,text\n1,a§b\u001f\n2,c", TextById),
        Read("id§text\n1§\"a§b\u001f\"\n2§c", TextById with { Delimiter = "§" }));

    [Fact]
    public void A_space_can_be_the_delimiter() =>
        Assert.Equal(Clean, Read([.. "id name\n007 Zoë\n8 a,b"u8], ById with { Delimiter = " " }));

    [Theory]
    [InlineData("windows-1252", "id,name\n007,Zoë")]
    [InlineData("windows-1252", "Número;id\n1;007")]
    [InlineData("windows-1252", "[{\"name\":\"Zoë\",\"id\":\"007\"}]")]
    [InlineData("shift_jis", "店番号,id\n1,007")]
    [InlineData("utf-16", "id,name\n007,Ada")]
    [InlineData("utf-16BE", "{\"id\":\"007\"}")]
    public void An_encoding_without_a_mark_must_be_named(string name, string text)
    {
        var encoding = StrictText.Named(name)!;
        var file = encoding.GetBytes(text);

        AssertInvalidText(file);
        Assert.StartsWith("007=", Assert.Single(Read(file, ById, encoding)));
    }

    [Fact]
    public void Invalid_bytes_end_the_file_wherever_they_are()
    {
        var rows = "id,name\n" + string.Concat(Enumerable.Repeat("007,Zoë\n", 100_000));

        AssertInvalidText([.. Encoding.UTF8.GetBytes(rows), .. "8,"u8, 0xFF]);
        AssertInvalidText([.. Encoding.UTF8.Preamble, .. "id\n8"u8, 0xC3]);
        AssertInvalidText([.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes("id\n8"), 0x00, 0xD8, 0x41, 0x00]);
        AssertInvalidText([.. "PK"u8, 3, 4, 20, 0, 6, 0]);
    }

    [Fact]
    public void A_mark_wins_over_the_named_encoding() => Assert.Equal(
        Clean, Read([.. Encoding.UTF8.Preamble, .. "id,name\n007,Zoë\n8,\"a,b\""u8], ById, Encoding.Latin1));

    [Theory]
    [InlineData("ID,v\n1,'=x \n", "1='=x ")]
    [InlineData("""{"id":12345678901234567890,"v":"a\n"}""", "12345678901234567890=a\n")]
    [InlineData("""{"id":"k","v":{"a": 1.10}}""", """k={"a": 1.10}""")]
    public void One_field_is_stored_unchanged(string text, string record) =>
        Assert.Equal([record], Read(Encoding.UTF8.GetBytes(text), ById with { Value = "v" }));

    [Theory]
    [InlineData("id,v\r\n1,\"a\r\nb\"\r\n\r\n2\r\n3,c", "5: expected 2 cells as in the header (got 1)")]
    [InlineData("id,v\n1,a,b\n2,a\n3,a", "2: expected 2 cells")]
    [InlineData("id,v\n1,a\n,b\n3,a", "3: the key is empty")]
    [InlineData("id,v\n1,a\nid,v\n3,a", "3: this repeats the header")]
    [InlineData("id,v\n1,a\n2,a\n3,\"a\n4,a\n", "4: a quote is misplaced or not closed")]
    [InlineData("{\"id\":1}\n\n{\"id\":2\n{\"id\":3}", "3: invalid JSON")]
    [InlineData("{\"id\":1}\n{\"id\":\"\\ud800\"}\n{\"id\":3}", "2: invalid JSON")]
    [InlineData("{\"id\":1}\n{\"id\":2,\"id\":4}\n{\"id\":3}", "2: invalid JSON")]
    [InlineData("{\"id\":1}\n{\"id\":null}\n{\"id\":3}", "2: the field \"id\" is missing")]
    [InlineData("{\"id\":1}\n7\n{\"id\":3}", "2: expected a JSON object")]
    [InlineData("""[{"id":1},null,{"id":3}]""", "2: expected a JSON object")]
    [InlineData("""[{"id":1},{"id":2,"id":4},{"id":3}]""", "2: invalid JSON")]
    public void A_bad_line_is_reported_by_number_and_the_others_are_read(string text, string error)
    {
        var rows = Read(Encoding.UTF8.GetBytes(text), ById);
        Assert.Equal(3, rows.Length);
        Assert.StartsWith(error, Assert.Single(rows, row => !row.Contains("={")));
    }

    [Theory]
    [InlineData("""{"key":"k","value":"v","ttl":5}""", "unknown field \"ttl\"")]
    [InlineData("""{"key":"k","value":{"base64":"!"}}""", "not valid base64")]
    [InlineData("""{"key":"k","value":1.5,"type":"counter"}""", "64-bit integer")]
    [InlineData("""{"key":"k","value":"v","expires":"2030-01-01T00:00:00"}""", "a time with a zone")]
    [InlineData("""{"key":"k","value":"v","bucket":""}""", "a bucket name")]
    public void The_export_format_is_strict(string line, string error) =>
        Assert.Contains(error, Assert.Single(Read(Encoding.UTF8.GetBytes(line), new FileLayout())));

    [Theory]
    [InlineData("[{\"id\":1},\n{\"id\":2}", "id", "line 2: invalid JSON")]
    [InlineData("[{\"id\":1}]\n[{\"id\":2}]", "id", "line 2: invalid JSON")]
    [InlineData("{\n\"id\":1}\n{\"id\":2", "id", "line 3: invalid JSON")]
    [InlineData("$ion_1_0 {Item:{id:1.}}", "id", "Amazon Ion")]
    [InlineData("code,name\nHI,Hawaii\nID,Idaho\nIL,Illinois", "id", "no column 'id'; line 1 has: code, name")]
    [InlineData("States\ncode;name\n\nid;\nil;Illinois", "id", "no column 'id'")]
    [InlineData(",code\n0,id\n1,il", "id", "no column 'id'")]
    [InlineData("code\nid\nil", "id", "no column 'id'")]
    [InlineData("no,tags\n1,a|id|b\n2,c|d|e", "id", "no column 'id'; line 1 has: no, tags")]
    [InlineData("Printed,today\nid,name\n1,a", "id", "pass --header-line 2")]
    [InlineData("no;name\n1;a", "id", "there is no column 'id'; line 1 has: no, name")]
    [InlineData("id,a,a\n1,2,3", "id", "the column 'a' twice")]
    [InlineData("{\"id\":1}", null, "name the key field with --key")]
    [InlineData("key,value,note\n1,a,b", null, "name the key column with --key")]
    public void A_file_of_the_wrong_kind_is_refused(string text, string? key, string error)
    {
        var layout = new FileLayout(key is null ? [] : [key]);
        Assert.Contains(error, Assert.Throws<InvalidDataException>(() => Read(text, layout)).Message);
    }

    [Fact]
    public void The_header_line_can_be_named() =>
        Assert.Equal(Clean, Read("Printed;today\nid;name\n007;Zoë\n8;a,b", ById with { HeaderLine = 2 }));

    [Theory]
    [InlineData("key,value\nk,apple", "apple", 0)]
    [InlineData("Value;Bucket;Key\n'tis;b;k", "'tis", 0)]
    [InlineData("key,value\n'1,'007", "007", 1)]
    public void A_CSV_needs_only_key_and_value(string text, string value, int notices)
    {
        using var input = new TextInput(new MemoryStream(Encoding.UTF8.GetBytes(text)));
        var warnings = new List<string>();
        var record = Assert.Single(new RecordReader(input, new FileLayout(), warnings.Add).Read()).Record!;
        Assert.Equal((value, notices), (Encoding.UTF8.GetString(record.Values[0].Bytes.Span), warnings.Count));
    }

    [Fact]
    public void An_endless_line_does_not_exhaust_memory()
    {
        var file = new byte[65 << 20];
        Array.Fill(file, (byte)'{');
        var refusal = Assert.Throws<InvalidDataException>(() => Read(file, new FileLayout()));
        Assert.StartsWith("line 1: the record exceeds 64 MiB", refusal.Message);
    }

    [Theory]
    [InlineData("{\"users\":[", "{\"id\":1},", "line 1", "name that field with --array")]
    [InlineData("{\n\"users\":[", "{\"id\":1},\n", "record 1", "name that field with --array")]
    [InlineData("[{\"id\":1},{\"id\":\"", "text ", "record 2", "is a quote or bracket not closed?")]
    [InlineData("id,v\n1,\"a\nb\"\n2,\"open\n", "3,text\n", "line 4", "uses no quoting, pass --no-quotes)")]
    public void A_huge_record_is_refused_early_with_its_place(string start, string repeated, string place, string advice)
    {
        var text = new StringBuilder(start).Insert(start.Length, repeated, (22 << 20) / repeated.Length).ToString();
        using var input = new TextInput(new MemoryStream(Encoding.UTF8.GetBytes(text)));
        var refusal = Assert.Throws<InvalidDataException>(() => new RecordReader(input, ById, Assert.Fail).Read().Count());
        Assert.StartsWith($"{place}: the record exceeds 16 MiB", refusal.Message);
        Assert.EndsWith(advice, refusal.Message);
        Assert.InRange(input.Progress!.Value, 0, 0.8);
    }

    private static void AssertInvalidText(byte[] file) => Assert.Contains(
        "save the file as CSV in UTF-8, or name its encoding",
        Assert.Throws<InvalidDataException>(() => Read(file, ById)).Message);

    private static string[] Read(string text, FileLayout layout) => Read(Encoding.UTF8.GetBytes(text), layout);

    private static string[] Read(byte[] file, FileLayout layout, Encoding? encoding = null)
    {
        using var input = new TextInput(new MemoryStream(file), encoding);
        return
        [
            .. new RecordReader(input, layout, _ => { }).Read().Select(row => row.Record is { } record
                ? $"{record.Key}={Encoding.UTF8.GetString(record.Values[0].Bytes.Span)}"
                : $"{row.Place.Number}: {row.Error}"),
        ];
    }

    private static byte[] Gzip(byte[] bytes)
    {
        var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest)) gzip.Write(bytes);
        return packed.ToArray();
    }
}
