using System.Text.Json.Nodes;
using Dynamo.Core.Access;
using Dynamo.Http.Access;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Dynamo.Http.Server;

/// <summary>Says in the OpenAPI document what the routes say of themselves.</summary>
internal static class OpenApiText
{
    private const string Bearer = "bearer";

    private static readonly RouteAnswer[] Refusals =
    [
        Failures.Problem(401, "The token is missing, unknown or expired."),
        Failures.Problem(403, "The token lacks the role or a grant, or a browser sent a cross-site request."),
    ];

    public static void Set(OpenApiOptions options, bool hasTokens)
    {
        // Users generate their clients from this document, and a generator may not read a later version.
        options.OpenApiVersion = OpenApiSpecVersion.OpenApi3_1;
        options.AddDocumentTransformer((document, context, _) =>
        {
            document.Info = new OpenApiInfo
            {
                Title = "AkkaDynamo",
                Version = "v1",
                Description = "A node of a Dynamo-style key-value store. Examples: docs/use/http.md. Failures are RFC 9457 problems.",
            };
            document.AddComponent<IOpenApiSecurityScheme>(Bearer, new OpenApiSecurityScheme
            {
                Type = SecuritySchemeType.Http,
                Scheme = Bearer,
                Description = "A token of dynamo.http.tokens. Routes under /admin need the admin role.",
            });
            document.Security = [new() { [new OpenApiSecuritySchemeReference(Bearer, document)] = [] }];
            // The empty requirement makes the token optional: a client generated here still fits a secured cluster.
            if (!hasTokens) document.Security.Add([]);
            // Paths are appended to it, and begin with a slash.
            foreach (var server in document.Servers ?? []) server.Url = server.Url?.TrimEnd('/');
            // In place of the names of classes, which the generator puts there.
            var routes = context.DescriptionGroups.SelectMany(g => g.Items).SelectMany(i => i.ActionDescriptor.EndpointMetadata.OfType<Route>());
            document.Tags = routes.Select(r => r.Group).Distinct().Select(group => new OpenApiTag { Name = group }).ToHashSet();
            return Task.CompletedTask;
        });
        options.AddOperationTransformer(FillAsync);
        options.AddSchemaTransformer((schema, context, _) =>
        {
            OpenApiSchemas.Describe(schema, context.JsonTypeInfo.Type);
            // What is null is left out of an answer.
            foreach (var property in context.JsonTypeInfo.Properties)
                if (property.IsGetNullable) schema.Required?.Remove(property.Name);
            return Task.CompletedTask;
        });
    }

    private static async Task FillAsync(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken cancellation)
    {
        if (context.Description.ActionDescriptor.EndpointMetadata.OfType<Route>().SingleOrDefault() is not { } route) return;
        operation.OperationId = route.Name;
        operation.Summary = route.Summary;
        operation.Description = route.Description.Length > 0 ? route.Description : null;
        operation.Tags = new HashSet<OpenApiTagReference> { new(route.Group, context.Document) };
        operation.Parameters = [.. route.Parameters.Select(p => (IOpenApiParameter)new OpenApiParameter
        {
            Name = p.Name, Description = p.Description, Required = p.Place == ParameterPlace.Path,
            In = p.Place switch { ParameterPlace.Path => ParameterLocation.Path, ParameterPlace.Query => ParameterLocation.Query, _ => ParameterLocation.Header },
            Schema = OpenApiSchemas.Scalar(p.Type),
        })];
        operation.RequestBody = route.Body is not { } body ? null : new OpenApiRequestBody
        {
            Description = body.Description,
            Required = body.IsRequired,
            Content = body.Type is null
                ? new Dictionary<string, IOpenApiMediaType>
                {
                    [MediaTypes.Text] = new OpenApiMediaType
                    {
                        Schema = new OpenApiSchema { Type = JsonSchemaType.String },
                        Example = JsonValue.Create(body.Example),
                    },
                    [MediaTypes.Bytes] = new OpenApiMediaType { Schema = await SchemaAsync(null, context, cancellation) },
                    [MediaTypes.Any] = new OpenApiMediaType { Schema = await SchemaAsync(null, context, cancellation) },
                }
                : new Dictionary<string, IOpenApiMediaType>
                {
                    [MediaTypes.Json] = new OpenApiMediaType
                    {
                        Schema = await SchemaAsync(body.Type, context, cancellation),
                        Example = JsonNode.Parse(body.Example),
                    },
                },
        };
        operation.Responses = [];
        var isPublic = TokenGuard.RoleFor(route.Pattern) == AccessRole.Nobody;
        if (isPublic) operation.Security = [[]];
        foreach (var answer in route.Answers.Concat(isPublic ? [] : Refusals))
        {
            var content = new Dictionary<string, IOpenApiMediaType>();
            foreach (var type in answer.MediaTypes)
            {
                var isDocument = type is MediaTypes.Json or MediaTypes.Wrapper or MediaTypes.Problem or MediaTypes.Events
                    || answer.MediaTypes is [MediaTypes.Lines, ..];
                content[type] = new OpenApiMediaType { Schema = await SchemaAsync(isDocument ? answer.Type ?? typeof(KeyDocument) : null, context, cancellation) };
            }
            operation.Responses[$"{answer.Status}"] = new OpenApiResponse
            {
                Description = answer.Description,
                Content = content,
                Headers = answer.Headers.IsEmpty ? null : answer.Headers.ToDictionary(h => h.Name, HeaderOf),
            };
        }
    }

    private static IOpenApiHeader HeaderOf(RouteParameter header) =>
        new OpenApiHeader { Description = header.Description, Schema = OpenApiSchemas.Scalar(header.Type) };

    // Each document is described once, and referred to.
    private static async Task<IOpenApiSchema> SchemaAsync(Type? type, OpenApiOperationTransformerContext context, CancellationToken cancellation)
    {
        if (type is null) return new OpenApiSchema { Type = JsonSchemaType.String, Format = "binary" };
        if (context.Document!.Components?.Schemas?.ContainsKey(type.Name) != true)
            context.Document.AddComponent(type.Name, await context.GetOrCreateSchemaAsync(type, cancellationToken: cancellation));
        return new OpenApiSchemaReference(type.Name, context.Document);
    }
}
