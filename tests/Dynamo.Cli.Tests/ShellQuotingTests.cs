using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Core.Access;

namespace Dynamo.Cli.Tests;

public sealed class ShellQuotingTests
{
    [Theory]
    [InlineData("/srv/n-1", false, "/srv/n-1")]
    [InlineData("/Ann's data", false, "\"/Ann's data\"")]
    [InlineData("/Ann's $HOME", false, @"'/Ann'\''s $HOME'")]
    [InlineData(@"/a\b", false, @"'/a\b'")]
    [InlineData(@"C:\data", true, @"C:\data")]
    [InlineData(@"C:\My Data", true, "\"C:\\My Data\"")]
    [InlineData(@"C:\Ann's $x", true, @"'C:\Ann''s $x'")]
    public void A_path_stays_one_literal_argument(string path, bool isWindows, string quoted) =>
        Assert.Equal(quoted, ShellQuoting.Quote(path, isWindows));
}
