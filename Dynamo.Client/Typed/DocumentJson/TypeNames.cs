namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>Names types in messages.</summary>
internal static class TypeNames
{
    /// <summary>The name as C# spells it, without the namespace: <c>List&lt;Line&gt;</c>.</summary>
    public static string Of(Type type)
    {
        if (type.IsArray) return $"{Of(type.GetElementType()!)}[]";
        if (!type.IsGenericType) return type.Name;
        var arguments = string.Join(", ", type.GetGenericArguments().Select(Of));
        return $"{type.Name.Split('`')[0]}<{arguments}>";
    }
}
