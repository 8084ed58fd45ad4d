using Akka.Actor;

namespace Dynamo.Client.Messages;

/// <summary>Passes the messages of <see cref="DynamoProxy"/> to a client, and its results to their senders.</summary>
internal sealed class ProxyActor(DynamoClient client) : UntypedActor
{
    private readonly DynamoClient _client = client;
    private readonly bool _ownsClient;

    public ProxyActor(DynamoClientOptions options)
        : this(DynamoClient.In(Context.System, options)) => _ownsClient = true;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case DynamoProxy.Get get: Answer(get, _client.GetAsync(get.Key, get.Settings), got => new DynamoProxy.Got(get, got)); break;
            case DynamoProxy.Put put: Answer(put, _client.PutAsync(put.Key, put.Value, put.Context, put.Settings)); break;
            case DynamoProxy.Delete delete: Answer(delete, _client.DeleteAsync(delete.Key, delete.Context, delete.Settings)); break;
            case DynamoProxy.Update update: Answer(update, _client.ApplyAsync(update.Key, update.Change, update.Settings)); break;
            case DynamoProxy.Query query:
                Answer(
                    query, _client.QueryPageAsync(query.Selection, query.Token, query.Settings),
                    page => new DynamoProxy.Queried(query, page));
                break;
            default: Unhandled(message); break;
        }
    }

    protected override void PostStop()
    {
        if (_ownsClient) _ = _client.DisposeAsync().AsTask();
    }

    private void Answer(object request, Task<PutResult> result) => Answer(request, result, stored => new DynamoProxy.Stored(request, stored));

    private void Answer<T>(object request, Task<T> result, Func<T, object> answer) =>
        result.PipeTo(Sender, Self, answer, failure => new Status.Failure(failure, request));
}
