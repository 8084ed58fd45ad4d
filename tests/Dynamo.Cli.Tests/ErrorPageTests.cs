using System.Runtime.CompilerServices;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client;
using Dynamo.Core.Errors;

namespace Dynamo.Cli.Tests;

/// <summary>The table of errors agrees with the code. A test of Dynamo.Http checks its column of HTTP statuses.</summary>
public sealed class ErrorPageTests
{
    // Every code that is not among these belongs to a bad request.
    private static readonly DynamoException[] OfOwnType =
    [
        new DynamoBadContextException(""),
        new DynamoCursorExpiredException(""),
        new DynamoConditionException("", DynamoContext.None),
        new DynamoFormatException("", DynamoContext.None),
        new DynamoUpdateException(""),
        new DynamoConflictException(siblings: 2),
        new DynamoStaleException("key", TimeSpan.Zero),
        new DynamoReplicationException("", receipt: null!, missing: []),
        new DynamoOverloadedException(""),
        DynamoUnavailableException.IndexNotReady(""),
        new DynamoQuorumException("", needed: 2, had: 1),
        new DynamoUnavailableException(""),
        new DynamoUnavailableException("") { IsTimeout = true },
    ];

    [Fact]
    public void Each_code_is_listed_with_its_exception_and_its_exit_status()
    {
        var codes = typeof(FailureCodes).GetFields().Select(constant => (string)constant.GetRawConstantValue()!);
        var rows = File.ReadLines(PagePath()).Where(line => line.StartsWith("| `", StringComparison.Ordinal))
            .Select(line => line.Replace("`", "", StringComparison.Ordinal).Split('|', StringSplitOptions.TrimEntries))
            .Select(cells => $"{cells[1]}: {cells[2]}, exits with {cells[4]}, transient: {cells[5]}");

        Assert.Equal(codes.Select(Describe).Order(StringComparer.Ordinal), rows.Order(StringComparer.Ordinal));
    }

    private static string Describe(string code)
    {
        var error = Array.Find(OfOwnType, own => own.Code == code) ?? DynamoBadRequestException.Of(new("", Code: code));
        // The command that follows a feed adds the cure to this failure.
        var thrown = error is DynamoCursorExpiredException ? new FailedException("", error) : (Exception)error;
        var isTransient = error.IsTransient ? "yes" : "no";
        return $"{code}: {error.GetType().Name}, exits with {Invocation.StatusOf(thrown)}, transient: {isTransient}";
    }

    private static string PagePath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "docs", "reference", "errors.md");
}
