namespace Dynamo.Client.Tests.Codecs.Generated;

/// <summary>The C# source that one member adds to a generated model.</summary>
/// <param name="Kind">Describes the member, in failures and in the list of conflicts.</param>
/// <param name="Declarations">Its fields and properties.</param>
/// <param name="State">An expression that prints its state.</param>
internal sealed record ModelPart(string Kind, string Declarations, string State)
{
    /// <summary>Whether it follows the manual's advice, so that the document codec must keep it under default options.</summary>
    public bool IsPlain { get; init; }

    /// <summary>Statements that change it. Their <c>step</c> is 1 before the first write, and 2 before the second.</summary>
    public string Change { get; init; } = "";

    /// <summary>Its parameter of the constructor that the serializer calls, and the argument for a new model.</summary>
    public (string Declaration, string Argument)? Parameter { get; init; }

    /// <summary>Statements of the constructor that the serializer calls.</summary>
    public string Construct { get; init; } = "";

    /// <summary>Statements of the constructor that only the application calls.</summary>
    public string Create { get; init; } = "";

    /// <summary>Statements of IJsonOnDeserialized.</summary>
    public string AfterRead { get; init; } = "";

    /// <summary>Statements that renew its static fields, so that one codec's damage does not reach the next.</summary>
    public string Reset { get; init; } = "";
}
