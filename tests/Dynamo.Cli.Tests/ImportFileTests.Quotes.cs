using Dynamo.Cli.Bulk;

namespace Dynamo.Cli.Tests;

public sealed partial class ImportFileTests
{
    private static readonly FileLayout TextById = new("id") { Value = "text" };

    [Theory]
    [InlineData("a 5\" disk")]
    [InlineData("Today is \"song day\" she said")]
    [InlineData("two \"\" stay two")]
    [InlineData("6' 2\"")]
    public void A_quote_inside_an_unquoted_cell_is_text(string text)
    {
        foreach (var delimiter in CsvSample.Delimiters.Append(", "))
        {
            var rows = $"1{delimiter}{text}\n2{delimiter}{text}\r\n";
            string[] records = [$"1={text}", $"2={text}"];
            Assert.Equal(records, Read($"id{delimiter}text\n{rows}", TextById));
            Assert.Equal(records, Read(rows, TextById with { Columns = ["id", "text"] }));
        }
    }

    [Fact]
    public void Quoted_cells_keep_their_meaning_beside_such_a_quote() => Assert.Equal(
        ["1=5\" disk", "2=a\tb\n\"c\""], Read("id\ttext\n1\t5\" disk\n2\t\"a\tb\n\"\"c\"\"\"\n", TextById));

    [Theory]
    [InlineData("1, \"Smith, John\"")]
    [InlineData("1,\t\"Smith, John\"")]
    [InlineData("\uFEFF\"id\",\"text\",\"more\"")]
    public void A_quote_that_only_white_space_or_a_bom_precedes_is_an_error(string row)
    {
        var records = Read($"id,text,more\n0,a,b\n{row}\n", TextById);

        Assert.Equal("0=a", records[0]);
        Assert.StartsWith("3: a quote is misplaced", records[1]);
    }

    [Fact]
    public void The_line_that_closes_such_a_quote_is_no_record() => Assert.Collection(
        Read("id,text\n2,real\n1, \"steps:\n2,then close\"\n3,5\" disk\n", TextById),
        record => Assert.Equal("2=real", record),
        opening => Assert.StartsWith("3: a quote is misplaced", opening),
        closing => Assert.StartsWith("4: a quote is misplaced", closing),
        record => Assert.Equal("3=5\" disk", record));

    [Fact]
    public void A_header_may_have_such_a_quote() =>
        Assert.Equal(["1=a"], Read("id\t5\" disks\n1\ta\n", ById with { Value = "5\" disks" }));

    [Theory]
    [InlineData("Disks of 5\" size, by id\nid,text\n1,a", null)]
    [InlineData("id;text;\"x,id,text,y\"\n1;a;b", null)]
    [InlineData("1;a;\"b,c,d\"", "id,text,more")]
    [InlineData("1;\"a\";\"b,c,d,e\"", "id,text,more")]
    public void Such_a_quote_does_not_decide_the_delimiter_or_the_header_if_other_rows_do(string text, string? columns) =>
        Assert.Equal(["1=a"], Read(text, TextById with { Columns = columns?.Split(',') ?? [] }));

    [Fact]
    public void A_quoted_name_is_not_split_to_find_the_key()
    {
        var refusal = Assert.Throws<InvalidDataException>(() => Read("no;\"x,id,y\"\n1;\"a,b,c\"", ById));
        Assert.StartsWith("there is no column 'id'; line 1 has: no, x,id,y", refusal.Message);
    }

    [Theory]
    [InlineData("\"never closed")]
    [InlineData("\"Song day\", she said")]
    [InlineData("\"")]
    public void A_cell_that_opens_a_quote_names_the_option_that_reads_it(string text)
    {
        var file = $"id\ttext\n1\t{text}\n2\tplain\n";

        Assert.Contains("pass --no-quotes", Read(file, TextById)[0]);
        Assert.Equal([$"1={text}", "2=plain"], Read(file, TextById with { HasQuoting = false }));
    }

    [Fact]
    public void A_header_that_opens_a_quote_names_the_option_too()
    {
        const string file = "\"no\tid\ttext\n7\t1\t\"a\"\n";

        Assert.EndsWith("pass --no-quotes", Assert.Throws<InvalidDataException>(() => Read(file, TextById)).Message);
        Assert.Equal(["1=\"a\""], Read(file, TextById with { HasQuoting = false }));
    }
}
