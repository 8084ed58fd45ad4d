using Akka.Actor;
using Dynamo.Client.DataTypes;

namespace Dynamo.Client.Messages;

/// <summary>
/// A client for the actors of your own system: an actor that takes requests as messages and answers their sender. A request that fails is answered by a
/// <see cref="Status.Failure"/>, whose cause is a <see cref="DynamoException"/> and whose state is the request; so an ask throws the cause.
/// </summary>
/// <example><code>
/// var system = ActorSystem.Create("shop", config.WithFallback(DynamoClient.ActorSystemConfig));
/// var dynamo = system.ActorOf(DynamoProxy.Props(new DynamoClientOptions { Contacts = [NodeAddress.Parse("127.0.0.1:7100")] }), "dynamo");
/// dynamo.Tell(new DynamoProxy.Get("cart:1"));                        // in an actor; it receives a DynamoProxy.Got
/// </code></example>
public static class DynamoProxy
{
    /// <summary>The actor's props. Its client ends with it.</summary>
    /// <param name="options">How to find the cluster; see <see cref="DynamoClient.In(ActorSystem, DynamoClientOptions)"/>.</param>
    public static Props Props(DynamoClientOptions options) => Akka.Actor.Props.Create(() => new ProxyActor(options));

    /// <summary>Props of a proxy for an existing client. Its actor system needs no configuration or remoting.</summary>
    /// <param name="client">Stays open when the actor stops.</param>
    public static Props PropsFor(DynamoClient client) => Akka.Actor.Props.Create(() => new ProxyActor(client));

    /// <summary>Reads a key; answered by <see cref="Got"/>.</summary>
    /// <param name="Key">At least 1 byte.</param>
    /// <param name="Settings">Overrides of the bucket's options.</param>
    public sealed record Get(DynamoKey Key, RequestSettings? Settings = null);

    /// <summary>Writes a value that replaces what its context has seen; answered by <see cref="Stored"/>.</summary>
    /// <param name="Key">At least 1 byte.</param>
    /// <param name="Value">The value.</param>
    /// <param name="Context">The context of a <see cref="Got"/> or <see cref="Stored"/>, or <see cref="DynamoContext.None"/>.</param>
    /// <param name="Settings">Overrides of the bucket's options.</param>
    public sealed record Put(DynamoKey Key, ReadOnlyMemory<byte> Value, DynamoContext Context, RequestSettings? Settings = null);

    /// <summary>Deletes what its context has seen; answered by <see cref="Stored"/>.</summary>
    /// <param name="Key">At least 1 byte.</param>
    /// <param name="Context">The context of a <see cref="Got"/> or <see cref="Stored"/>.</param>
    /// <param name="Settings">Overrides of the bucket's options.</param>
    public sealed record Delete(DynamoKey Key, DynamoContext Context, RequestSettings? Settings = null);

    /// <summary>Updates a value of one of the data types; answered by <see cref="Stored"/>.</summary>
    /// <param name="Key">At least 1 byte.</param>
    /// <param name="Change">The update.</param>
    /// <param name="Settings">Overrides of the bucket's options.</param>
    public sealed record Update(DynamoKey Key, DynamoUpdate Change, RequestSettings? Settings = null);

    /// <summary>Reads one page of a query; answered by <see cref="Queried"/>.</summary>
    /// <param name="Selection">The collection, and the items wanted. Its limit is the page size.</param>
    /// <param name="Token">The previous page's token, or empty for the first page.</param>
    /// <param name="Settings">Overrides of the bucket's options.</param>
    public sealed record Query(DynamoQuery Selection, string Token = "", RequestSettings? Settings = null);

    /// <summary>The answer to a <see cref="Query"/>.</summary>
    /// <param name="Request">The request.</param>
    /// <param name="Page">The items, and the token of the next page.</param>
    public sealed record Queried(Query Request, QueryPage Page);

    /// <summary>The answer to a <see cref="Get"/>.</summary>
    /// <param name="Request">The request.</param>
    /// <param name="Result">The siblings and their context.</param>
    public sealed record Got(Get Request, GetResult Result);

    /// <summary>The answer to a <see cref="Put"/>, <see cref="Delete"/> or <see cref="Update"/>.</summary>
    /// <param name="Request">The request.</param>
    /// <param name="Result">The receipt.</param>
    public sealed record Stored(object Request, PutResult Result);
}
