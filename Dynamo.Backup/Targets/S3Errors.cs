using System.Net;
using Amazon.Runtime;

namespace Dynamo.Backup.Targets;

/// <summary>Classifies and words the errors of the S3 SDK.</summary>
internal static class S3Errors
{
    private const string Credentials = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE";
    private const int MaxServerText = 300;

    /// <summary>The server is throttling or briefly unavailable.</summary>
    public static bool IsTransient(Exception error) => error is AmazonServiceException failed
        && ((int)failed.StatusCode is 408 or 429 or 500 or 502 or 503 or 504
            || failed.ErrorCode is "SlowDown" or "Throttling" or "RequestTimeout" or "OperationAborted");

    public static string Describe(Exception error, string bucket) => error switch
    {
        AmazonServiceException { ErrorCode: "NoSuchBucket" } => $"there is no bucket {bucket}: create it, or name another one",
        AmazonServiceException
        {
            ErrorCode: "InvalidAccessKeyId" or "SignatureDoesNotMatch" or "AccessDenied" or "ExpiredToken" or "Forbidden",
        } failed => $"the bucket {bucket} refuses these credentials ({Response(failed)}): {Credentials}",
        AmazonServiceException { ErrorCode: "PermanentRedirect" or "AuthorizationHeaderMalformed" } failed =>
            $"the bucket {bucket} cannot be used ({Response(failed)}): check AWS_REGION",
        AmazonServiceException { StatusCode: >= HttpStatusCode.Ambiguous } failed =>
            $"the bucket {bucket} cannot be used ({Response(failed)})",
        _ when error.Message.Contains("resolve AWS credentials", StringComparison.Ordinal) =>
            $"there are no credentials for the bucket {bucket}: {Credentials}",
        // Its message names the address.
        _ when (error as HttpRequestException ?? error.InnerException as HttpRequestException) is { } unreachable =>
            $"the bucket {bucket} cannot be reached: {unreachable.Message}",
        _ => $"the bucket {bucket} cannot be used: {Printable(error.GetBaseException().Message)}",
    };

    /// <summary>Makes a server's text safe for one line of a terminal.</summary>
    public static string Printable(string text) =>
        string.Concat(text.Take(MaxServerText).Select(c => char.IsControl(c) ? ' ' : c)).Trim();

    private static string Response(AmazonServiceException error) =>
        Printable($"HTTP {(int)error.StatusCode}{(error.ErrorCode is { Length: > 0 } code ? $" {code}" : "")}: {error.Message}");
}
