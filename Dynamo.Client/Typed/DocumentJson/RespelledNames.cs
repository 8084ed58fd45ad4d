using System.Text.Json;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>Finds a field whose name an update would store in another case, because reads accept any case.</summary>
internal static class RespelledNames
{
    /// <param name="stored">Valid JSON.</param>
    /// <param name="written">The document after an update, which may have renamed a dictionary's key on purpose.</param>
    /// <param name="rewrite">Reads and writes the stored document without a change.</param>
    /// <returns>Null: the codec respells no name.</returns>
    public static (string Stored, string Written)? FirstIn(
        ReadOnlySpan<byte> stored, ReadOnlySpan<byte> written, Func<byte[]> rewrite)
    {
        if (KeepsAllNamesInOrder(stored, written)) return null;
        var writtenFields = FieldsIn(written);
        var spellings = writtenFields.ToLookup(field => field.Name, StringComparer.OrdinalIgnoreCase);
        HashSet<Field>? rewrittenFields = null;
        foreach (var lost in FieldsIn(stored).Except(writtenFields))
        {
            if (spellings[lost.Name].FirstOrDefault(field => field.Parent == lost.Parent) is not { } respelled) continue;
            rewrittenFields ??= FieldsIn(rewrite());
            if (!rewrittenFields.Contains(lost)) return (lost.Name, respelled.Name);
        }
        return null;
    }

    // True for most updates, and allocates nothing.
    private static bool KeepsAllNamesInOrder(ReadOnlySpan<byte> stored, ReadOnlySpan<byte> written)
    {
        var before = LenientJson.ReaderOf(stored);
        var after = LenientJson.ReaderOf(written);
        while (ReadName(ref before))
        {
            do
            {
                if (!ReadName(ref after)) return false;
            }
            while (after.CurrentDepth != before.CurrentDepth || !after.ValueSpan.SequenceEqual(before.ValueSpan));
        }
        return true;
    }

    private static bool ReadName(ref Utf8JsonReader reader)
    {
        while (reader.Read())
            if (reader.TokenType == JsonTokenType.PropertyName) return true;
        return false;
    }

    private static HashSet<Field> FieldsIn(ReadOnlySpan<byte> json)
    {
        HashSet<Field> fields = [];
        var reader = LenientJson.ReaderOf(json);
        var parents = new Stack<Field?>();
        Field? current = null;
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.StartObject) parents.Push(current);
            if (reader.TokenType == JsonTokenType.EndObject) current = parents.Pop();
            if (reader.TokenType != JsonTokenType.PropertyName) continue;
            current = new(parents.Peek(), reader.GetString()!);
            fields.Add(current);
        }
        return fields;
    }

    /// <summary>The elements of an array share their fields, since a collection may change its order.</summary>
    private sealed record Field(Field? Parent, string Name);
}
