using System.Threading.Channels;
using Dynamo.Client;
using Dynamo.Client.Bulk;

namespace Dynamo.Persistence.Store;

/// <summary>
/// Starts operations in their order of arrival, a bounded number at a time. The client would refuse the requests of a
/// burst, and each refusal stops an actor. An operation must not wait for another one. Thread-safe.
/// </summary>
internal sealed class OperationAdmission
{
    public const int Limit = 256;

    private readonly Channel<Func<Task>> _waiting =
        Channel.CreateUnbounded<Func<Task>>(new() { SingleReader = true, AllowSynchronousContinuations = true });

    public OperationAdmission() =>
        _ = Concurrently.ForEachAsync(_waiting.Reader.ReadAllAsync(), Limit, start => start(), CancellationToken.None);

    public Task RunAsync(Func<Task> operation)
    {
        var result = new TaskCompletionSource();
        _waiting.Writer.TryWrite(async () =>
        {
            try
            {
                await operation().ConfigureAwait(false);
                result.SetResult();
            }
            catch (Exception e)
            {
                result.SetException(e);
            }
        });
        return result.Task;
    }
}
