namespace Dynamo.Client.Hosting;

/// <summary>Key of the <see cref="Messages.DynamoProxy"/> actor in Akka.Hosting's <c>ActorRegistry</c>.</summary>
public sealed class DynamoProxyKey
{
    private DynamoProxyKey()
    {
    }
}
