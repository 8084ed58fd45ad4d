using System.Reflection;
using System.Runtime.CompilerServices;

namespace Dynamo.Hosting.Tests;

/// <summary>Lists the members that a program can reach in the assemblies beneath the libraries for users.</summary>
internal static class ExposedApi
{
    private const BindingFlags Declared = BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic
        | BindingFlags.Instance | BindingFlags.Static;

    /// <param name="named">Further types, which the manual names although no signature has them.</param>
    /// <returns>One line for each type, base type and member.</returns>
    public static SortedSet<string> Of(Assembly[] libraries, params Type[] named)
    {
        var lines = new SortedSet<string>(StringComparer.Ordinal);
        var seen = new HashSet<Type>();
        var pending = new Queue<Type>([.. libraries.SelectMany(library => library.ExportedTypes), .. named]);
        while (pending.TryDequeue(out var type))
        {
            var isOurs = type.Assembly.FullName!.StartsWith("Dynamo.", StringComparison.Ordinal);
            if (!isOurs || !type.IsVisible || !seen.Add(type)) continue;
            foreach (var used in TypesUsedBy(type).SelectMany(Parts)) pending.Enqueue(used);
            if (libraries.Contains(type.Assembly)) continue;
            lines.Add($"{type}");
            lines.UnionWith(Bases(type).Select(parent => $"{type} : {NameOf(parent)}"));
            lines.UnionWith(Fields(type).Select(field => $"{type} {Describe(field)}"));
            lines.UnionWith(Methods(type).Select(method => $"{type} {Describe(method)}"));
        }
        return lines;
    }

    private static IEnumerable<Type> TypesUsedBy(Type type) =>
    [
        .. Bases(type),
        .. type.GetNestedTypes(),
        .. Fields(type).Select(field => field.FieldType),
        .. Methods(type).OfType<MethodInfo>().Select(method => method.ReturnType),
        .. Methods(type).SelectMany(method => method.GetParameters()).Select(parameter => parameter.ParameterType),
    ];

    private static IEnumerable<Type> Parts(Type type)
    {
        if (type.HasElementType) return Parts(type.GetElementType()!);
        if (type.IsGenericParameter) return [];
        if (!type.IsGenericType) return [type];
        return [type.GetGenericTypeDefinition(), .. type.GenericTypeArguments.SelectMany(Parts)];
    }

    private static IEnumerable<Type> Bases(Type type) => type.GetInterfaces()
        .Except(type.BaseType?.GetInterfaces() ?? [])
        .Append(type.BaseType).OfType<Type>().Where(parent => parent.IsVisible && parent != typeof(object));

    private static IEnumerable<FieldInfo> Fields(Type type) => type.GetFields(Declared)
        .Where(field => !field.IsSpecialName && (field.IsPublic || (field.IsFamily && !type.IsSealed)));

    // Properties and events are their accessors. The removal of an override of ToString and the like breaks no caller.
    private static IEnumerable<MethodBase> Methods(Type type) => type.GetMethods(Declared)
        .Where(method => method.GetBaseDefinition().DeclaringType != typeof(object))
        .Concat<MethodBase>(type.GetConstructors(Declared))
        .Where(method => method.IsPublic || (method.IsFamily && !type.IsSealed));

    private static string Describe(FieldInfo field)
    {
        var value = field.IsLiteral ? $" = {field.GetRawConstantValue()}" : "";
        return $"{field.Name}{value} -> {(field.IsStatic ? "static " : "")}{NameOf(field.FieldType)}";
    }

    private static string Describe(MethodBase method)
    {
        var call = $"{method.Name}({string.Join(", ", method.GetParameters().Select(Describe))})";
        if (method is not MethodInfo { ReturnParameter: var result }) return call;
        var isInit = result.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit));
        return $"{call} -> {(method.IsStatic ? "static " : "")}{(isInit ? "init" : NameOf(result.ParameterType))}";
    }

    private static string Describe(ParameterInfo parameter)
    {
        var value = parameter.HasDefaultValue ? $" = {parameter.RawDefaultValue ?? "default"}" : "";
        return $"{NameOf(parameter.ParameterType)} {parameter.Name}{value}";
    }

    // Without namespaces. The move of an exposed type changes its own lines.
    private static string NameOf(Type type)
    {
        if (type.HasElementType) return NameOf(type.GetElementType()!) + (type.IsArray ? "[]" : "&");
        if (!type.IsConstructedGenericType) return type.Name;
        return $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>";
    }
}
