using System.Reflection;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>A field that holds state.</summary>
/// <param name="Info">The field.</param>
/// <param name="Name">The name in messages: that of the auto-property, if the field backs one.</param>
internal sealed record StateField(FieldInfo Info, string Name);
