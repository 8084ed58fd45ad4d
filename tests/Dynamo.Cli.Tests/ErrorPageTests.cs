using System.Reflection;
using System.Xml.Linq;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client;
using Dynamo.Core.Errors;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Tests.Support;

namespace Dynamo.Cli.Tests;

/// <summary>Makes the table of errors from the failure codes, their comments, and the statuses that they map to.</summary>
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

    private static readonly string[] OnlyInDotNet =
        [FailureCodes.Unsupported, FailureCodes.NoSiblings, FailureCodes.OperationMismatch, FailureCodes.Stale];

    private static readonly XDocument Comments = XDocument.Load(Path.ChangeExtension(typeof(FailureCodes).Assembly.Location, "xml"));

    [Fact]
    public void The_table_of_errors_is_current() => GeneratedTable.Require(
        "errors.md",
        [["Code", "Exception", "HTTP status", "Exit status", "Transient", "Cause"], .. typeof(FailureCodes).GetFields().Select(RowOf)]);

    private static string[] RowOf(FieldInfo constant)
    {
        var code = (string)constant.GetRawConstantValue()!;
        var error = Array.Find(OfOwnType, own => own.Code == code) ?? DynamoBadRequestException.Of(new("", Code: code));
        // The command that follows a feed adds the cure to this failure.
        var thrown = error is DynamoCursorExpiredException ? new FailedException("", error) : (Exception)error;
        var isTransient = error.IsTransient ? "yes" : "no";
        var exitStatus = $"{Invocation.StatusOf(thrown)}";
        return [$"`{code}`", $"`{error.GetType().Name}`", HttpStatusOf(code), exitStatus, isTransient, CauseOf(constant)];
    }

    private static string HttpStatusOf(string code)
    {
        if (OnlyInDotNet.Contains(code)) return "";
        // The server finds these two itself. The others come from its client.
        Problem[] problems = [Problem.Of(403, ""), Problem.Of(409, ""), Problems.Of(DynamoBadRequestException.Of(new("", Code: code)))!];
        return $"{problems.First(problem => problem.Code == code).Status}";
    }

    private static string CauseOf(FieldInfo constant)
    {
        var id = $"F:{typeof(FailureCodes).FullName}.{constant.Name}";
        var summary = Comments.Descendants("member").Single(member => (string?)member.Attribute("name") == id).Element("summary")!;
        var text = string.Concat(summary.Nodes().Select(node => node is XElement name ? $"`{name.Value}`" : ((XText)node).Value));
        return string.Join(' ', text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
    }
}
