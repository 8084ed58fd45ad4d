using System.Security.Cryptography;
using System.Text.Json;
using Dynamo.Client;
using Dynamo.Core.Versioning;
using Dynamo.Http.Documents;

namespace Dynamo.Http.Answers;

/// <summary>
/// The ETag of one plain value is its context. Siblings and data types change under the same context when a part of
/// them expires, so their ETag is the context, a dot, and a suffix that depends on what is left.
/// </summary>
internal static class EntityTags
{
    private const int HashBytes = 8;

    /// <param name="isDocument">For the JSON document: representations differ in their tags (RFC 9110, 8.8.1).</param>
    /// <returns>The tag without quotes; null if the key has no value.</returns>
    public static string? Of(GetResult key, bool isDocument = false) => key switch
    {
        { IsFound: false } => null,
        { Values.Count: 1, Data.Count: 0 } => isDocument ? $"{key.Context}.json" : $"{key.Context}",
        _ => $"{key.Context}.{key.Values.Count}{string.Concat(key.Data.Select(TypedValue.Of).Select(HashOf))}",
    };

    /// <exception cref="DynamoBadContextException">The text is neither a tag nor a context.</exception>
    public static DynamoContext ContextOf(string tag) =>
        DynamoContext.Parse(tag.Split('.') is [{ Length: > 0 } context, _] ? context : tag);

    /// <summary>Whether the text is a context that covers all writes of the key. Its seal is not checked.</summary>
    public static bool Covers(string text, GetResult key)
    {
        try
        {
            return ClockOf(text).Covers(ClockOf($"{key.Context}"));
        }
        catch (BadContextException)
        {
            return false;
        }
    }

    private static CausalContext ClockOf(string context) => ContextToken.Peek(ContextToken.FromText(context));

    private static string HashOf(TypedValue value) => Convert.ToHexStringLower(
        SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(value, HttpJson.Plain.TypedValue)), 0, HashBytes);
}
