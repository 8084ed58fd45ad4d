using System.Text;
using Dynamo.Cli.Bulk;
using Dynamo.Cli.Input;
using Dynamo.Client.DataTypes;

namespace Dynamo.Cli.Tests;

public sealed partial class ImportFileTests
{
    private const string NameAll = "name them all, or choose another delimiter with --delimiter";
    private static readonly FileLayout Headerless = new("id") { Columns = ["id", "name"] };

    [Theory]
    [InlineData("007,Zoë\n8,\"a,b\"")]
    [InlineData("\r\n007;Zoë\r\n;\r\n8;a,b\r\n")]
    [InlineData("007\tZoë\t\n8\ta,b\t\n")]
    [InlineData("007, Zoë\n8, \"a,b\"")]
    [InlineData("sep=;\n007;Zoë\n8;a,b")]
    public void Named_columns_make_the_first_row_a_record(string text) => Assert.Equal(Clean, Read(text, Headerless));

    [Theory]
    [InlineData("", "id")]
    [InlineData("[a]\nb", "id", """[a]={"id":"[a]"}""", """b={"id":"b"}""")]
    [InlineData("1\n2,b", "id", """1={"id":"1"}""", "2: expected 1 cells as in --columns (got 2)")]
    [InlineData("a;\nb;", "id", """a;={"id":"a;"}""", """b;={"id":"b;"}""")]
    [InlineData("a\nb|1", "id", """a={"id":"a"}""", """b|1={"id":"b|1"}""")]
    [InlineData("id\na\nid", "id", "1: this is a header, so omit --columns", """a={"id":"a"}""", """id={"id":"id"}""")]
    [InlineData("ID,V\n1,a", "id,v", "1: this is a header, so omit --columns", """1={"id":"1","v":"a"}""")]
    public void Each_row_is_checked_against_the_named_columns(string text, string columns, params string[] rows) =>
        Assert.Equal(rows, Read(text, ById with { Columns = columns.Split(',') }));

    [Theory]
    [InlineData("1;a;b\n2;c;d", "id,v", "line 1 do not match --columns: expected 2 (got 3)")]
    [InlineData("1,a\n2,b", "id", "line 1 do not match --columns: expected 1 (got 2)")]
    [InlineData("1;a\n2;b", "id", "';' gives 2 columns, but --columns has 1: " + NameAll)]
    [InlineData("1\tLee, Ann\t30\n2\tDoe, Bob\t41", "id,v", "tab gives 3 columns, but --columns has 2: " + NameAll)]
    [InlineData("1\tLee, Ann\n2\tDoe, Bob", "id,v", "both ',' and tab give 2 columns: choose with --delimiter")]
    [InlineData("1;2,5\n2;3,5", "id,v", "both ',' and ';' give 2 columns: choose with --delimiter")]
    [InlineData("1,a", "no,v", "there is no column 'id'; --columns has: no, v")]
    public void Named_columns_that_do_not_fit_the_file_are_refused(string text, string columns, string error)
    {
        var layout = ById with { Columns = columns.Split(',') };
        Assert.EndsWith(error, Assert.Throws<InvalidDataException>(() => Read(text, layout)).Message);
    }

    [Theory]
    [InlineData(",", "x")]
    [InlineData("\t", "x,y\n")]
    public void A_first_record_beyond_the_sample_needs_only_its_delimiter(string delimiter, string filling)
    {
        var large = string.Concat(Enumerable.Repeat(filling, CsvSample.MaxBytes));
        var text = $"\"{large}\"{delimiter}1\nsmall{delimiter}2";
        var layout = ById with { Columns = ["v", "id"] };

        Assert.EndsWith("with --delimiter", Assert.Throws<InvalidDataException>(() => Read(text, layout)).Message);
        var rows = Rows(text, layout with { Delimiter = delimiter }, Assert.Fail);
        Assert.Equal([null, null], rows.Select(row => row.Error));
    }

    [Theory]
    [InlineData("Customers,\n1,Ann", 1)]
    [InlineData("1,\n2,", 0)]
    [InlineData("1,Ann\n2,", 0)]
    public void A_first_record_that_looks_like_a_title_is_reported(string text, int count)
    {
        var warnings = new List<string>();
        Assert.Equal(2, Rows(text, Headerless, warnings.Add).Count(row => row.Record is not null));
        Assert.Equal(count, warnings.Count);
    }

    [Fact]
    public void Json_has_no_columns()
    {
        var layout = Headerless with { Format = FileFormat.JsonLines };
        var refusal = Assert.Throws<InvalidDataException>(() => Read("""{"id":1}""", layout));
        Assert.Equal("--columns applies to CSV, but this is JSON", refusal.Message);
    }

    [Theory]
    [InlineData("id,,v", null, "an empty name")]
    [InlineData("id,v,v", null, "'v' twice")]
    [InlineData("id,v", 1, "omit --header-line")]
    public void A_bad_list_of_columns_is_refused(string columns, int? headerLine, string error) =>
        Assert.Contains(error, (ById with { Columns = columns.Split(','), HeaderLine = headerLine }).WhyNotColumns());

    [Theory]
    [InlineData("1,Ann\n2,Bob", "1", true)]
    [InlineData("2030-01-31,7\n2030-02-01,8", "2030-01-31", true)]
    [InlineData("ann,ann@example.com\nbob,bob@example.com", "ann", true)]
    [InlineData("a,0f8fad5b-d9cb-469f-a165-70867728950e\nb,", "a", true)]
    [InlineData("country,2029,2030\nNO,1,2", "country", false)]
    [InlineData("@id,e-mail\n1,ann@example.com", "@id", false)]
    public void A_header_that_looks_like_data_is_refused_unless_confirmed(string text, string key, bool isRefused)
    {
        var layout = new FileLayout(key);

        if (isRefused) Assert.Contains("--header-line 1", Assert.Throws<InvalidDataException>(() => Read(text, layout)).Message);
        else Assert.Null(Assert.Single(Rows(text, layout, Assert.Fail)).Error);
        Assert.Single(Rows(text, layout with { HeaderLine = 1 }, Assert.Fail));
    }

    [Theory]
    [InlineData("7,Ann\n8,Bob", "id")]
    [InlineData("7,Ann\n1,Bob", "1")]
    [InlineData("1,1\n2,3", "1")]
    public void The_refusal_of_a_file_without_a_header_names_the_option(string text, string key) =>
        Assert.Contains("--columns", Assert.Throws<InvalidDataException>(() => Read(text, new(key))).Message);

    [Theory]
    [InlineData("TRUE,flag", true)]
    [InlineData("False, Flag ", false)]
    public void A_flag_may_be_spelled_as_a_spreadsheet_saves_it(string cells, bool isOn)
    {
        var row = Assert.Single(Rows($"key,value,type\nk,{cells}", new FileLayout(), Assert.Fail));
        Assert.Equal(new FlagData(isOn), row.Record?.Values[0].Data);
    }

    [Theory]
    [InlineData("2030-01-31T12:00:00.000Z")]
    [InlineData("2030-01-31 12:00:00Z")]
    [InlineData("2030-01-31 13:00:00.000+01:00")]
    [InlineData("2030-01-31 12:00:00+00")]
    [InlineData("2030-01-31 12:00:00 UTC")]
    public void An_expiry_may_have_any_usual_notation_with_a_zone(string time) => Assert.All(
        [$"key,value,expires\nk,v,{time}", $$"""{"key":"k","value":"v","expires":"{{time}}"}"""],
        text => Assert.Equal(
            new DateTimeOffset(2030, 1, 31, 12, 0, 0, TimeSpan.Zero),
            Assert.Single(Rows(text, new FileLayout(), Assert.Fail)).Record?.Values[0].Expires));

    private static Row[] Rows(string text, FileLayout layout, Action<string> warn)
    {
        using var input = new TextInput(new MemoryStream(Encoding.UTF8.GetBytes(text)));
        return [.. new RecordReader(input, layout, warn).Read()];
    }
}
