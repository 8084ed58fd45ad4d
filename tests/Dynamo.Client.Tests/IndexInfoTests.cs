using Dynamo.Client.Admin;
using Dynamo.Core.Indexes;

namespace Dynamo.Client.Tests;

public sealed class IndexInfoTests
{
    [Fact]
    public void The_command_for_unreadable_values_names_the_index_and_its_bucket()
    {
        var index = new IndexInfo("old books", "author", new("author"), new(IndexState.Current, 0, null), 1, [], null);

        Assert.Equal("dynamo find author --unreadable --bucket \"old books\"", index.UnreadableCommand);
    }
}
