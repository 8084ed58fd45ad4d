using Dynamo.Core.Calls;

namespace Dynamo.Client.Proxy;

/// <summary>Drops new calls and retries in proportion to recent overload (docs/decisions/overload.md).</summary>
internal sealed class LoadShedding(Random random)
{
    private readonly Throttle _calls = new(), _retries = new();
    private string _cause = "";

    /// <returns>Null: the call may be queued.</returns>
    public DynamoException? Shed(TimeSpan now)
    {
        if (_calls.Admits(random.NextDouble(), now)) return null;
        _calls.Ended(isOverload: true, now);
        return Failures.Throttled(_cause);
    }

    public void Overloaded(string cause, TimeSpan now)
    {
        _cause = cause;
        _calls.Ended(isOverload: true, now);
    }

    public void Served(Call call, TimeSpan now)
    {
        _calls.Ended(isOverload: false, now);
        if (call.IsRefused) _retries.Ended(isOverload: false, now);
    }

    /// <summary>One busy node should fail no request. But when all are busy, retries would triple their load.</summary>
    public bool MayRetry(Call call, TimeSpan now)
    {
        if (call.IsRefused) _retries.Ended(isOverload: true, now);
        call.IsRefused = true;
        return _retries.Admits(random.NextDouble(), now);
    }
}
