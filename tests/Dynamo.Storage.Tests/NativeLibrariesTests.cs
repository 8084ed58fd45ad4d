using System.Text;
using System.Text.RegularExpressions;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Tests;

public sealed partial class NativeLibrariesTests
{
    [Theory]
    [InlineData("2.28", "need glibc 2.34 or later, and this system has 2.28")]
    [InlineData("2.34", "the SQLite library cannot be loaded")]
    [InlineData(null, "the SQLite library cannot be loaded")]
    public void A_load_failure_blames_glibc_only_if_it_is_too_old(string? glibc, string message) => Assert.Contains(
        message, NativeLibraries.Explain("SQLite", "", glibc is null ? null : new(glibc)), StringComparison.Ordinal);

    [Theory]
    [InlineData("linux-x64/native/librocksdb.so")]
    [InlineData("linux-x64/native/libe_sqlite3.so")]
    [InlineData("linux-arm64/native/librocksdb.so")]
    [InlineData("linux-arm64/native/libe_sqlite3.so")]
    public void The_stated_glibc_is_the_one_that_a_library_needs(string library)
    {
        var binary = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "runtimes", library), Encoding.Latin1);
        Assert.Equal(NativeLibraries.MinGlibc, SymbolVersion().Matches(binary).Max(m => new Version(m.Groups[1].Value)));
    }

    [GeneratedRegex(@"GLIBC_([0-9]+\.[0-9]+)")]
    private static partial Regex SymbolVersion();
}
