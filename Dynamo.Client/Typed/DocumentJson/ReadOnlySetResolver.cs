using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>Reads an <see cref="IReadOnlySet{T}"/> as a hash set. The serializer alone can only write one.</summary>
/// <param name="inner">Resolves all other types.</param>
internal sealed class ReadOnlySetResolver(IJsonTypeInfoResolver inner) : IJsonTypeInfoResolver
{
    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options)
    {
        var contract = inner.GetTypeInfo(type, options);
        var isSet = type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IReadOnlySet<>);
        // With a converter of the application, the contract is of another kind.
        if (!isSet || contract?.Kind != JsonTypeInfoKind.Enumerable) return contract;
        // The new contract could not read a set that has an $id, or refers to one.
        if (options.ReferenceHandler is { } handler && handler != ReferenceHandler.IgnoreCycles) return contract;
        // Nor could it read a discriminator. The derived types have contracts of their own.
        if (contract.PolymorphismOptions is not null) return contract;

        var create =
            typeof(ReadOnlySetResolver).GetMethod(nameof(Create), BindingFlags.NonPublic | BindingFlags.Static)!;
        return (JsonTypeInfo?)create.MakeGenericMethod(type.GenericTypeArguments).Invoke(null, [contract]);
    }

    // A converter would hide the elements from the check of the model.
    private static JsonTypeInfo<IReadOnlySet<T>> Create<T>(JsonTypeInfo writeOnly)
    {
        var contract = JsonMetadataServices.CreateImmutableEnumerableInfo<IReadOnlySet<T>, T>(
            writeOnly.Options, new(), static elements => elements.ToHashSet());
        contract.NumberHandling = writeOnly.NumberHandling;
        contract.OnSerializing = writeOnly.OnSerializing;
        contract.OnSerialized = writeOnly.OnSerialized;
        return contract;
    }
}
