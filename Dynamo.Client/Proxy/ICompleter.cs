namespace Dynamo.Client.Proxy;

/// <summary>Completes calls in place of the thread pool.</summary>
internal interface ICompleter
{
    /// <returns>False: the thread pool must complete the call.</returns>
    bool TryPost(Call call);
}
