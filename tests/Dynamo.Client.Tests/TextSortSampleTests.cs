using System.Text;
using Dynamo.Client.Indexes;

namespace Dynamo.Client.Tests;

public sealed class TextSortSampleTests
{
    [Theory]
    [InlineData(true, "9")]
    [InlineData(true, "null", "-1.5")]
    [InlineData(true, "\"9\"", "\"\"", "\"10\"")]
    [InlineData(false, "\"01067\"", "\"80331\"", "\"10115\"")]
    [InlineData(false, "\"9\"", "\"10\"", "\"10a\"")]
    [InlineData(false, "\"Oslo\"", "true", "null")]
    public void Numbers_get_a_note_unless_they_seem_meant_as_text(bool hasNote, params string[] fields)
    {
        var sample = new TextSortSample("a.b");

        foreach (var field in fields) sample.Add(Encoding.UTF8.GetBytes($"{{\"a\":{{\"b\":{field}}}}}"));

        Assert.Equal(hasNote, sample.Note is not null);
    }
}
