using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>Constructs a second instance of an object that is being read, which shows what the constructor provides.</summary>
internal static class JsonTwin
{
    /// <summary>A new instance from the same constructor arguments; null if it cannot be made.</summary>
    public static object? Of(object owner, JsonShape shape)
    {
        try
        {
            if (shape.Contract.CreateObject is { } create) return create();
            if (shape.Contract.ConstructorAttributeProvider is not ConstructorInfo constructor) return null;
            var arguments = new object?[constructor.GetParameters().Length];
            foreach (var property in shape.Contract.Properties)
            {
                if (property.AssociatedParameter is { IsMemberInitializer: false } parameter)
                    arguments[parameter.Position] = ArgumentFor(property, owner, shape.Shapes);
            }
            return constructor.Invoke(arguments);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>Whether new instances start with one object in this member, which a read must therefore not change.</summary>
    public static bool IsSharedByNewInstances(JsonMember member)
    {
        if (member.Owner.Contract.CreateObject is not { } create) return false;
        try
        {
            return member.ValueIn(create()) is { } initial && ReferenceEquals(initial, member.ValueIn(create()));
        }
        // A getter may need members that a new instance lacks.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return false;
        }
    }

    // The twin gets copies, because a constructor may change its arguments, for example to become their parent.
    private static object? ArgumentFor(JsonPropertyInfo property, object owner, JsonShapes shapes)
    {
        var value = property.Get?.Invoke(owner);
        if (value is null || property.CustomConverter is not null) return value;
        var contract = shapes.Plain.GetTypeInfo(property.PropertyType);
        if (contract.Kind == JsonTypeInfoKind.None) return value;
        return JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(value, contract), contract);
    }
}
