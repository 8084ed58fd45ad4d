namespace Dynamo.Http.Requests;

/// <summary>A feature of requests whose caller has a credential.</summary>
internal interface IParty
{
    string Name { get; }
}
