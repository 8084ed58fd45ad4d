using System.Security.Cryptography;
using System.Text;

namespace Dynamo.Bench.Rivals;

/// <summary>Signs K2V requests by AWS Signature Version 4, with a fixed key of the temporary cluster.</summary>
internal sealed class GarageSigner
{
    public const string Region = "garage";
    private const string Algorithm = "AWS4-HMAC-SHA256";
    private const string SignedHeaders = "host;x-amz-content-sha256;x-amz-date";
    private const string Payload = "UNSIGNED-PAYLOAD";

    private volatile ScopedKey? _key;

    public static string KeyId { get; } = "GK" + new string('1', 24);

    public static string Secret { get; } = new('1', 64);

    /// <param name="url">The request's URL. Its path and query must be in canonical form.</param>
    public void Sign(HttpRequestMessage request, Uri url)
    {
        var time = $"{DateTime.UtcNow:yyyyMMdd'T'HHmmss'Z'}";
        var scope = $"{time[..8]}/{Region}/k2v/aws4_request";
        var canonical = string.Join('\n',
            request.Method.Method, url.AbsolutePath, url.Query.TrimStart('?'),
            $"host:{url.Authority}", $"x-amz-content-sha256:{Payload}", $"x-amz-date:{time}", "",
            SignedHeaders, Payload);
        var digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(canonical)));
        var signature = Convert.ToHexStringLower(Hmac(KeyOf(scope), $"{Algorithm}\n{time}\n{scope}\n{digest}"));
        request.Headers.Add("x-amz-date", time);
        request.Headers.Add("x-amz-content-sha256", Payload);
        var parameters = $"Credential={KeyId}/{scope}, SignedHeaders={SignedHeaders}, Signature={signature}";
        request.Headers.TryAddWithoutValidation("Authorization", $"{Algorithm} {parameters}");
    }

    private static byte[] Hmac(byte[] key, string text) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text));

    // The key is derived once a day, and not for each request.
    private byte[] KeyOf(string scope)
    {
        var known = _key;
        if (known?.Scope == scope) return known.Bytes;
        var bytes = scope.Split('/').Aggregate(Encoding.UTF8.GetBytes($"AWS4{Secret}"), Hmac);
        _key = new ScopedKey(scope, bytes);
        return bytes;
    }

    private sealed record ScopedKey(string Scope, byte[] Bytes);
}
