using System.Text.Json.Nodes;
using Dynamo.Http.Documents;
using Microsoft.OpenApi;

namespace Dynamo.Http.Server;

/// <summary>Schemas of the types with their own JSON converters, which the generator cannot see into.</summary>
internal static class OpenApiSchemas
{
    public static void Describe(OpenApiSchema schema, Type type)
    {
        if (type == typeof(IReadOnlyList<ByteText>)) schema.Items = Bytes();
        var shape = type == typeof(DataValue) ? Data()
            : type == typeof(ByteText) || type == typeof(ByteText?) ? Bytes() : null;
        if (shape is not null) (schema.AnyOf, schema.Description) = (shape.AnyOf, shape.Description);
    }

    /// <summary>The schema of a parameter or header.</summary>
    public static OpenApiSchema Scalar(Type type) =>
        type == typeof(long) ? new OpenApiSchema { Type = JsonSchemaType.Integer, Format = "int64" }
        : type == typeof(int) ? Of(JsonSchemaType.Integer)
        : type == typeof(bool) ? Of(JsonSchemaType.Boolean) : Of(JsonSchemaType.String);

    private static OpenApiSchema Bytes() => new()
    {
        Description = "Text, where the bytes are UTF-8; otherwise {\"base64\": \"…\"}.",
        AnyOf = [Of(JsonSchemaType.String), Record(("base64", Of(JsonSchemaType.String)))],
    };

    private static OpenApiSchema Data()
    {
        var type = Of(JsonSchemaType.String);
        type.Enum = [(JsonNode)"counter", (JsonNode)"set", (JsonNode)"register", (JsonNode)"flag"];
        var field = Record(("field", Of(JsonSchemaType.String)), ("type", type), ("value", new() { AnyOf = Fields() }));
        return new OpenApiSchema
        {
            Description = "Counter: a number. Set: a list. Register: bytes or null. Flag: a boolean. Map: its fields.",
            AnyOf = [.. Fields(), List(field)],
        };
    }

    private static List<IOpenApiSchema> Fields() =>
        [Scalar(typeof(long)), List(Bytes()), Bytes(), Of(JsonSchemaType.Null), Of(JsonSchemaType.Boolean)];

    private static OpenApiSchema Of(JsonSchemaType type) => new() { Type = type };

    private static OpenApiSchema List(OpenApiSchema items) => new() { Type = JsonSchemaType.Array, Items = items };

    private static OpenApiSchema Record(params (string Name, OpenApiSchema Schema)[] properties) => new()
    {
        Type = JsonSchemaType.Object,
        Properties = properties.ToDictionary(p => p.Name, p => (IOpenApiSchema)p.Schema),
        Required = properties.Select(p => p.Name).ToHashSet(),
    };
}
