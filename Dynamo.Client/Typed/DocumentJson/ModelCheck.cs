using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>
/// Refuses a model whose documents a read could not restore, whatever their values. It walks the members, elements,
/// derived types and union cases, and stops at converters.
/// </summary>
internal sealed class ModelCheck
{
    private const string NeverRead =
        "written but never read. Add init or a constructor parameter. Mark a member [Derived] only if it follows from " +
        "the others. For a type that you cannot change, add a JsonConverter.";

    private const string DerivedParameter = "set by the constructor, so it cannot be [Derived]. Remove the attribute.";

    private const string NotFresh =
        "populated, so each new instance must hold its own, empty one and return that from the getter. Or use init.";

    private const string LosesInitializer =
        "a context that was generated for .NET 10 drops the initializer of an init member that a document lacks. Build it " +
        "for .NET 11, or use set or required.";

    private const string JsonObjectExtension =
        "extension data in a JsonObject is written as invalid JSON. Use Dictionary<string, JsonElement>.";

    private const string IgnoresDiscriminators =
        "an update would drop a discriminator that it does not know. Remove IgnoreUnrecognizedTypeDiscriminators.";

    private const string AbstractType = "cannot be created. Add [JsonDerivedType] for each implementation, or a JsonConverter.";

    private const string NoConstructor =
        "cannot be created. Add a [JsonConstructor] whose parameters match the properties, or a JsonConverter.";

    private const string UnreadableCollection = "cannot be created. Use a list, a set or a dictionary, or add a JsonConverter.";

    private readonly DocumentContracts _contracts;
    private readonly HashSet<(Type Type, bool IsPopulated)> _visited = [];
    private readonly List<(string Subject, string Problem)> _faults = [];

    private ModelCheck(DocumentContracts contracts) => _contracts = contracts;

    /// <summary>Whether a read populates a member of the model, at any depth.</summary>
    public bool HasPopulatedMembers { get; private set; }

    /// <summary>That of the model's coarsest numeric type, at any depth. Null: no type has fractions.</summary>
    public NumberPrecision? Precision =>
        NumberPrecision.CoarsestOf(_visited.Select(visit => Nullable.GetUnderlyingType(visit.Type) ?? visit.Type));

    /// <exception cref="NotSupportedException">The model has faults. The message lists each with its cure.</exception>
    public static ModelCheck Run(Type model, DocumentContracts contracts)
    {
        var refusal = $"{TypeNames.Of(model)} cannot be stored as a document.";
        var check = new ModelCheck(contracts);
        try
        {
            check.Visit(model, isPopulated: false);
        }
        catch (Exception e) when (e is InvalidOperationException or NotSupportedException)
        {
            var cure = e.Message.Contains("Populate", StringComparison.Ordinal)
                ? " Add init to a member that cannot be populated, or mark it [Derived] if it follows from the others."
                : "";
            throw new NotSupportedException($"{refusal} {e.Message}{cure}", e);
        }

        if (check._faults.Count == 0) return check;
        var problems = check._faults.Distinct()
            .GroupBy(fault => fault.Problem, fault => fault.Subject)
            .Select(subjects => $"{string.Join(", ", subjects)}: {subjects.Key}");
        throw new NotSupportedException($"{refusal} {string.Join(" ", problems)}");
    }

    private static bool CanCreateObject(JsonTypeInfo contract)
    {
        if (contract.CreateObject is not null) return true;
        if (contract.ConstructorAttributeProvider is not ConstructorInfo constructor) return false;
        var bound = contract.Properties.Count(property => property.AssociatedParameter is { IsMemberInitializer: false });
        return bound == constructor.GetParameters().Length;
    }

    private static bool CanCreateCollection(JsonTypeInfo contract)
    {
        try
        {
            JsonSerializer.Deserialize(contract.Kind == JsonTypeInfoKind.Dictionary ? "{}" : "[]", contract);
            return true;
        }
        catch (NotSupportedException)
        {
            return false;
        }
    }

    private static string? CreationProblemOf(JsonTypeInfo contract)
    {
        if (contract.Type.IsAbstract && contract.PolymorphismOptions is not null) return null;
        if (contract.Kind != JsonTypeInfoKind.Object) return CanCreateCollection(contract) ? null : UnreadableCollection;
        // A nullable struct or an F# option. Its element is checked in its place.
        if (contract.ElementType is not null) return null;
        if (contract.Type.IsAbstract) return AbstractType;
        return CanCreateObject(contract) ? null : NoConstructor;
    }

    /// <param name="type">The declared type of a member or an element.</param>
    /// <param name="isPopulated">Whether a read fills an existing instance, and so need not create one.</param>
    private void Visit(Type type, bool isPopulated)
    {
        if (!_visited.Add((type, isPopulated))) return;
        var contract = _contracts.Options.GetTypeInfo(type);
        if (contract.Kind == JsonTypeInfoKind.None) return;
        if (contract.Kind == JsonTypeInfoKind.Union)
        {
            foreach (var unionCase in contract.UnionCases) Visit(unionCase.CaseType, isPopulated: false);
            return;
        }

        if (!isPopulated && CreationProblemOf(contract) is { } problem) _faults.Add((TypeNames.Of(type), problem));
        if (contract.PolymorphismOptions is { } polymorphism)
        {
            if (polymorphism.IgnoreUnrecognizedTypeDiscriminators) _faults.Add((TypeNames.Of(type), IgnoresDiscriminators));
            foreach (var derived in polymorphism.DerivedTypes) Visit(derived.DerivedType, isPopulated: false);
        }

        if (contract.KeyType is { } key) Visit(key, isPopulated: false);
        if (contract.ElementType is { } element)
        {
            Visit(element, isPopulated: false);
        }
        else if (!type.IsAbstract)
        {
            foreach (var property in contract.Properties) Visit(property, contract);
        }
    }

    private void Visit(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        if (property.Get is null || DocumentContracts.IsIgnored(property.AttributeProvider)) return;
        HasPopulatedMembers |= DocumentContracts.IsPopulated(property, owner);
        if (ProblemOf(property, owner) is { } problem)
        {
            var name = (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;
            _faults.Add(($"{TypeNames.Of(owner.Type)}.{name}", problem));
        }
        else if (property.CustomConverter is null && !_contracts.IsDerived(property))
        {
            Visit(property.PropertyType, property.ObjectCreationHandling == JsonObjectCreationHandling.Populate);
        }
    }

    private string? ProblemOf(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var parameter = property.AssociatedParameter;
        if (_contracts.IsDerived(property)) return parameter is null ? null : DerivedParameter;
        if (property.IsExtensionData && property.PropertyType == typeof(JsonObject)) return JsonObjectExtension;
        if (property.ObjectCreationHandling == JsonObjectCreationHandling.Populate)
            return DocumentContracts.StartsFresh(property, owner) ? null : NotFresh;
        if (property.Set is null && parameter is null) return NeverRead;
        if (parameter is { IsMemberInitializer: true } && !property.IsRequired) return LosesInitializer;
        return null;
    }
}
