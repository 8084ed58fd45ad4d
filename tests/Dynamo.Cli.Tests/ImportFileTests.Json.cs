using System.Security.Cryptography;
using System.Text;
using Dynamo.Cli.Bulk;
using Dynamo.Cli.Input;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Tests;

/// <summary>Nested JSON, arrays, and the exports of other stores (docs/use/import-export.md).</summary>
public sealed partial class ImportFileTests
{
    [Theory]
    [InlineData("""{"a":{"b":[0,{"c":"k"}]},"v":{"w":1.10}}""", "a.b.1.c", "k=1.10")]
    [InlineData("""{"a":{"b":"nested"},"a.b":"own","v.w":1}""", "a.b", "own=1")]
    [InlineData("""{"a":{},"a.b":{"c":"k"},"v.w":1}""", "a.b.c", "k=1")]
    [InlineData("""[{"a":1234567890123456789,"v":{"w":1e400}}]""", "a", "1234567890123456789=1e400")]
    [InlineData("""{"a":[0],"b":1}""", "a.1", "1: the field \"a.1\" is missing or null; the record has: a, b")]
    [InlineData("""{"a":"x","b":"y:z","v.w":1}""", "a b", "x:y:z=1")]
    [InlineData("""{"a":"x:y","b":"z","v.w":1}""", "a b", "1: \"a\" contains ':': choose another --key-separator")]
    [InlineData("a,b,v.w\nx,y,1", "b a", "y:x=1")]
    [InlineData("a,b,v.w\n,,1", "a b", "2: the key is empty")]
    [InlineData("""{"Item":{"a":{"S":"k"},"v":{"M":{"w":{"S":"text"}}}}}""", "a", "k=text")]
    [InlineData("""{"Item":{"a":{"N":"true"}}}""", "a", "1: invalid DynamoDB attribute of type \"N\"")]
    public void Paths_select_the_parts_of_the_key_and_the_value(string text, string key, string expected) =>
        Assert.Equal([expected], Read(text, new FileLayout(key.Split(' ')) { Value = "v.w" }));

    [Theory]
    [InlineData("""{"$oid":"65a1b2c3d4e5f60718293a4b"}""", "65a1b2c3d4e5f60718293a4b")]
    [InlineData("""{"$numberLong":"9007199254740993"}""", "9007199254740993")]
    [InlineData("""{"$date":{"$numberLong":"-5"}}""", "-5")]
    [InlineData("""{"$binary":{"base64":"AAE=","subType":"00"}}""", "AAE=")]
    [InlineData("""{"$binary":"AAECAwQFBgcICQoLDA0ODw==","$type":"04"}""", "00010203-0405-0607-0809-0a0b0c0d0e0f")]
    public void A_MongoDB_document_is_stored_as_written_under_its_id(string id, string key)
    {
        foreach (var document in (string[])[$"{{\"_id\":{id}}}", $"{{\n\t\"_id\": {id}\n}}"])
        {
            string[] expected = [$"{key}={document}", $"{key}={document}"];
            Assert.Equal(expected, Read($"{document}\n{document}\n", new("_id")));
            Assert.Equal(expected, Read($"[{document},{document}]\n", new("_id")));
        }
    }

    [Fact]
    public void A_compound_id_names_its_parts() =>
        Assert.EndsWith("id.a, id.b", Assert.Single(Read("""{"id":{"a":1,"b":2}}""", ById)));

    [Theory]
    [InlineData("""{"N":"-1234567890123456789012345678901234.5678"}""", "-1234567890123456789012345678901234.5678")]
    [InlineData("""{"L":[{"NULL":true},{"BOOL":false},{"B":"+/8="}]}""", """[null,false,"+/8="]""")]
    [InlineData("""{"M":{"S":{"SS":["é"]},"N":{"NS":["1E+2"]},"B":{"BS":[]}}}""", """{"S":["é"],"N":[1E+2],"B":[]}""")]
    public void A_DynamoDB_item_becomes_plain_JSON_unless_the_key_is_a_path_into_it(string typed, string plain)
    {
        var item = $$$"""{"Item":{"pk":{"S":"u#1"},"sk":{"N":"7"},"v":{{{typed}}}}}""";
        Assert.Equal([$$"""u#1:7={"pk":"u#1","sk":7,"v":{{plain}}}"""], Read(item, new("pk", "sk")));
        Assert.Equal([$"u#1={item}"], Read(item, new("Item.pk.S")));
    }

    [Theory]
    [InlineData("""{"users":[{"id":1},{"id":2,"users":[]}]}""", "users", "1 2")]
    [InlineData("""{"old":[{"users":[{"id":0}]}],"n":{"users":[0]},"users":[{"id":1}],"next":[{"id":9}]}""", "users", "1")]
    [InlineData("{\n\"data\": {\"total\": 1, \"items\": [ {\"id\":1} ]}\n}", "data.items", "1")]
    [InlineData("""{"a.b":[{"id":1}]} {"a.b":[]} {"a":{"b":[{"id":2}]}}""", "a.b", "1 2")]
    public void An_array_inside_an_object_is_imported(string text, string array, string keys)
    {
        byte[] utf16 = [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text)];
        Assert.All([Encoding.UTF8.GetBytes(text), utf16], file => Assert.Equal(
            keys.Split(' ').Select(key => $"{key}={key}"), Read(file, ById with { Array = array, Value = "id" })));
    }

    [Theory]
    [InlineData("""{"users":{"all":[]},"tags":[[]]}""", "there is no array \"users\"; the object has the arrays: users.all, tags")]
    [InlineData("""{"users":[]} {"error":1}""", "there is no array \"users\"; the object has no array")]
    [InlineData("""[{"id":1}]""", "--array needs a JSON object")]
    [InlineData("""{"users":[{"id":1}]""", "line 1: invalid JSON")]
    [InlineData("""{"\ud800":1}""", "invalid JSON")]
    [InlineData("\n", "the file is empty")]
    [InlineData("id,v\n1,a", "--array applies to JSON")]
    public void A_file_without_the_named_array_is_refused(string text, string error) => Assert.StartsWith(
        error, Assert.Throws<InvalidDataException>(() => Read(text, ById with { Array = "users" })).Message);

    [Fact]
    public void A_wrapped_array_suggests_the_option() => Assert.EndsWith(
        "in the array \"users\", pass its path as --array", Assert.Single(Read("""{"users": [{"id":1}]}""", ById)));

    [Fact]
    public void The_largest_value_fits_into_an_array()
    {
        var record = $$"""{"id":1,"v":"{{new string('x', (8 << 20) - 15)}}"}""";
        Assert.Equal([$"1={record}", $"1={record}"], Read($"[{record},{record}]", ById));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("users")]
    public void An_array_is_streamed(string? field)
    {
        var text = $"[{string.Join(',', Enumerable.Range(0, 50_000).Select(i => $"{{\"id\":\"é{i}\"}}"))}]";
        if (field is not null) text = $"{{\"{field}\":{text}}}";
        using var input = new TextInput(new MemoryStream(Encoding.UTF8.GetBytes(text)));
        var count = 0;
        foreach (var row in new RecordReader(input, ById with { Array = field }, Assert.Fail).Read())
        {
            Assert.InRange(input.Progress!.Value, 0, (count / 50_000.0) + 0.1);
            Assert.Equal($"é{count++}", $"{row.Record?.Key}");
        }
        Assert.Equal(50_000, count);
    }

    [Fact]
    public void An_array_in_a_legacy_encoding_needs_its_name()
    {
        var file = Encoding.Latin1.GetBytes("""[{"id":"é"}]""");
        Assert.Contains("not valid utf-8", Assert.Throws<InvalidDataException>(() => Read(file, ById)).Message);
        Assert.StartsWith("é=", Read(file, ById, Encoding.Latin1)[0]);
    }

    [Theory]
    [InlineData("", 2, "has 0 items, but manifest-files.json lists 2")]
    [InlineData("{}\n", 2, "has 1 items, but manifest-files.json lists 2")]
    [InlineData("{}\n[]\n", 2, "does not match its MD5 checksum")]
    [InlineData("{}\n{}\n", 5, "counts 5 items, but manifest-files.json lists 2")]
    [InlineData("{}\n{}\n", 2, null)]
    public void A_DynamoDB_export_is_checked_against_its_manifests(string content, int total, string? error)
    {
        var export = Directory.CreateTempSubdirectory().FullName;
        try
        {
            var part = Path.Combine(Directory.CreateDirectory(Path.Combine(export, "data")).FullName, "a.json.gz");
            var md5 = Convert.ToBase64String(MD5.HashData(Gzip([.. "{}\n{}\n"u8])));
            File.WriteAllBytes(part, Gzip(Encoding.UTF8.GetBytes(content)));
            File.WriteAllText(Path.Combine(export, "manifest-summary.json"), $$"""{"itemCount":{{total}}}""");
            File.WriteAllText(
                Path.Combine(export, "manifest-files.json"),
                $$"""{"itemCount":2,"md5Checksum":"{{md5}}","dataFileS3Key":"data/a.json.gz"}""");
            if (error is null) Assert.Equal([part], ImportFiles.Of(export));
            else Assert.Contains(error, Assert.Throws<UsageException>(() => ImportFiles.Of(export)).Message);
        }
        finally
        {
            Directory.Delete(export, recursive: true);
        }
    }

    [Fact]
    public void A_folder_is_imported_whole_or_refused()
    {
        var export = Directory.CreateTempSubdirectory().FullName;
        try
        {
            var data = Directory.CreateDirectory(Path.Combine(export, "data")).FullName;
            Assert.Contains("no files", Refusal(data));
            string[] parts = [Path.Combine(data, "a.json.gz"), Path.Combine(data, "b.json.gz")];
            foreach (var path in parts.Append(Path.Combine(data, ".DS_Store"))) File.WriteAllBytes(path, []);
            Assert.Equal(parts, ImportFiles.Of(data));
            Assert.Contains("is a subfolder", Refusal(export));

            File.WriteAllLines(
                Path.Combine(export, "manifest-files.json"),
                "ab".Select(name => $$"""{"itemCount":0,"dataFileS3Key":"AWSDynamoDB/1/data/{{name}}.json.gz"}"""));
            Assert.Equal(parts, ImportFiles.Of(export));
            File.Delete(parts[1]);
            Assert.Contains("b.json.gz' is in manifest-files.json but missing", Refusal(export));
        }
        finally
        {
            Directory.Delete(export, recursive: true);
        }

        static string Refusal(string path) => Assert.Throws<UsageException>(() => ImportFiles.Of(path)).Message;
    }
}
