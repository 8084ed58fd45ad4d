namespace Dynamo.Http.Documents;

/// <summary>Has one of bucket, prefix, metrics and all.</summary>
internal sealed record RevokeOrder(
    string? Credential = null, string? Bucket = null, string? Prefix = null, bool? Metrics = null, bool? All = null);

/// <param name="Default">allow or deny.</param>
internal sealed record DefaultAccessOrder(string? Default = null);
