using System.Globalization;
using System.Text.Json.Serialization.Metadata;
using Dynamo.Core.Indexes;

namespace Dynamo.Client.Typed;

/// <summary>The names under which the document codec stores the members of its type.</summary>
internal sealed class StoredNames(JsonTypeInfo root)
{
    // Ends the walk through a collection whose elements are of its own type.
    private const int MaxDepth = 64;

    /// <returns>Null: the codec is not the document codec.</returns>
    public static StoredNames? Of<T>(IDynamoCodec<T> codec) =>
        codec is DocumentCodec<T> document ? new(document.WritingContract) : null;

    /// <summary>Corrects the case of an index's path.</summary>
    /// <returns>The path itself if the codec writes it, or writes nothing that differs from it only in case.</returns>
    public string Respell(string path)
    {
        var spellings = SpellingsIn(root, path, depth: 0).ToList();
        return spellings.Count == 0 || spellings.Contains(path) ? path : spellings[0];
    }

    /// <summary>Says why a rewrite of these values would change the case of a field that an index reads.</summary>
    /// <returns>Null: the values stay in all the indexes.</returns>
    public string? WhyHides(IEnumerable<IndexGeneration> indexes, IReadOnlyList<ReadOnlyMemory<byte>> stored)
    {
        foreach (var index in indexes)
        {
            string?[] paths = [index.Declaration!.Path, index.Declaration.SortPath];
            foreach (var path in paths.OfType<string>())
            {
                var written = Respell(path);
                if (written == path || !stored.Any(value => FieldSpellings.Of(path, value).Contains(path))) continue;
                return $"the write would rename the field {path} to {written}, which the index {index.Name} does not "
                    + "read: keep the stored name with [JsonPropertyName] or a naming policy, or drop the index";
            }
        }
        return null;
    }

    private IEnumerable<string> SpellingsIn(JsonTypeInfo? contract, string path, int depth)
    {
        if (depth > MaxDepth) return [];
        var first = path.Split('.', 2)[0];
        var isPosition = int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out _);
        return contract?.Kind switch
        {
            JsonTypeInfoKind.Object =>
                from member in WrittenMembersOf(contract)
                where FieldSpellings.BeginsWith(path, member.Name)
                from spelling in Below(member.Name, member.Type)
                select spelling,
            JsonTypeInfoKind.Enumerable when !isPosition =>
                SpellingsIn(ContractOf(contract.ElementType), path, depth + 1),
            JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary => Below(first, contract.ElementType),
            // A converter or a JSON node may write any name.
            _ => [path],
        };

        IEnumerable<string> Below(string name, Type? type)
        {
            if (name.Length == path.Length) return [name];
            var rest = path[(name.Length + 1)..];
            return SpellingsIn(ContractOf(type), rest, depth + 1).Select(spelling => $"{name}.{spelling}");
        }
    }

    /// <returns>A member's type is null if it does not tell the names below that member.</returns>
    private IEnumerable<(string Name, Type? Type)> WrittenMembersOf(JsonTypeInfo contract)
    {
        var derived = contract.PolymorphismOptions?.DerivedTypes.Select(type => ContractOf(type.DerivedType)) ?? [];
        var members = derived.Prepend(contract)
            .SelectMany(type => type?.Properties ?? [])
            .Where(member => member.Get is not null && !member.IsExtensionData)
            .Select(member => (member.Name, member.CustomConverter is null ? member.PropertyType : null));
        if (contract.PolymorphismOptions is not { } polymorphism) return members;
        return members.Append((polymorphism.TypeDiscriminatorPropertyName, null));
    }

    private JsonTypeInfo? ContractOf(Type? type)
    {
        if (type is null) return null;
        return root.Options.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out var contract) ? contract : null;
    }
}
