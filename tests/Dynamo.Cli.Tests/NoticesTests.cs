using System.Runtime.CompilerServices;

namespace Dynamo.Cli.Tests;

public sealed class NoticesTests
{
    [Fact]
    public void The_third_party_notices_are_those_of_the_lock_files()
    {
        var (file, notices) = (Path.Combine(Root(), "THIRD-PARTY-NOTICES.txt"), new ThirdPartyNotices(Root()).Generate());
        if (Environment.GetEnvironmentVariable("DYNAMO_WRITE_DOCS") == "1") File.WriteAllText(file, notices);
        Assert.True(
            notices == File.ReadAllText(file),
            "THIRD-PARTY-NOTICES.txt is stale. Run: DYNAMO_WRITE_DOCS=1 dotnet test tests/Dynamo.Cli.Tests -c Release");
    }

    private static string Root([CallerFilePath] string here = "") => Path.Combine(Path.GetDirectoryName(here)!, "..", "..");
}
