using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>Reads a document back before it is stored, and refuses it unless the restored members come back equal.</summary>
internal static class JsonWriteCheck
{
    // The application's options have already judged the bytes.
    private static readonly JsonDocumentOptions Lenient =
        new() { MaxDepth = int.MaxValue, CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    /// <param name="value">The root of the document.</param>
    /// <param name="json">The bytes that would be stored.</param>
    /// <param name="contract">The contract that wrote them.</param>
    /// <param name="shapes">The shapes under the contract's options.</param>
    /// <exception cref="NotSupportedException">The write would lose data.</exception>
    public static void Run(object value, byte[] json, JsonTypeInfo contract, JsonShapes shapes)
    {
        var shape = shapes.Of(contract.Type);
        var copy = TryRead(json, shapes.Reading.GetTypeInfo(contract.Type), out var failure);
        // This check comes first, because it knows the better cures.
        JsonLossCheck.Run(value, copy, shape);
        if (failure is not null)
        {
            if (IsFromWriteOnlyConverter(failure)) return;
            var cure = $"a read fails ({failure.Message}); change the type or the options";
            throw JsonLossCheck.Loss(shape.Name, holder: null, cure);
        }

        if (WritesSameBytes(copy, contract, json)) return;
        var comparing = shapes.Comparing.GetTypeInfo(contract.Type);
        var stored = JsonElement.Parse(json, Lenient);
        if (DifferenceOf(value, copy, comparing, stored) is not { } path) return;
        // What the model's own IJsonOnDeserialized changes is no loss.
        var untouched = TryRead(json, shapes.ReadingWithoutCallbacks.GetTypeInfo(contract.Type), out _);
        if (untouched is not null && DifferenceOf(value, untouched, comparing, stored) is null) return;
        throw JsonLossCheck.Loss(
            $"{shape.Name}{path}",
            holder: null,
            "a read gives it another value; if the options omit or populate it, remove its initializer or that option");
    }

    private static object? TryRead(byte[] json, JsonTypeInfo contract, out Exception? failure)
    {
        failure = null;
        try
        {
            return JsonSerializer.Deserialize(json, contract);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            failure = e;
            return null;
        }
    }

    // A program that only writes may have left the Read method of its converter unimplemented.
    private static bool IsFromWriteOnlyConverter(Exception failure)
    {
        var cause = failure.GetBaseException();
        if (cause is not (NotImplementedException or NotSupportedException)) return false;
        return cause.TargetSite?.DeclaringType is { } type
            && type.IsAssignableTo(typeof(JsonConverter))
            && !JsonShape.IsFramework(type);
    }

    private static bool WritesSameBytes(object? copy, JsonTypeInfo contract, byte[] json)
    {
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(copy, contract).AsSpan().SequenceEqual(json);
        }
        // A computed getter may need state that the model does not store. The comparison that follows skips such getters.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return false;
        }
    }

    private static string? DifferenceOf(object value, object? copy, JsonTypeInfo comparing, JsonElement stored)
    {
        var written = JsonSerializer.SerializeToElement(value, comparing);
        var restored = JsonSerializer.SerializeToElement(copy, comparing);
        return JsonDifference.Find(written, restored, JsonSerializer.SerializeToElement(value, comparing), stored);
    }
}
