using Dynamo.Cli.Shell;

namespace Dynamo.Cli.Tests;

public sealed class ShellDefaultsTests
{
    [Theory]
    [InlineData("get k", "get k --bucket carts")]
    [InlineData("get k --bucket=other", "get k --bucket=other")]
    [InlineData("put k -- --bucket", "put k --bucket carts -- --bucket")]
    [InlineData("admin restore backups", "admin restore backups")]
    [InlineData("down", "down")]
    public void The_used_bucket_goes_to_data_commands_that_name_none(string line, string expected)
    {
        var defaults = new ShellDefaults(CommandTree.Create(), [("--bucket", "former")]);

        defaults.Use(["carts"]);

        Assert.Equal(expected.Split(' '), defaults.AddTo(line.Split(' ')));
    }
}
