using Dynamo.Http.Errors;
using Dynamo.Remoting;

namespace Dynamo.Http.Feed;

/// <summary>
/// Bounds what feed streams hold between pages. That memory is never evicted, so without a bound, idle streams would
/// starve writes. Thread-safe.
/// </summary>
/// <remarks>
/// Large requests share half of the budget, and slow peers may keep a quarter. Streams get an eighth, and a sixteenth for
/// large duplicate filters.
/// </remarks>
internal sealed class FeedShare(InFlightBudget budget)
{
    /// <summary>What every stream may keep, including a small duplicate filter.</summary>
    public const int StreamBytes = 48 << 10;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, int> _byCredential = new(StringComparer.Ordinal);
    private int _streams;
    private long _extraBytes;

    private long MaxStreams => budget.Limit / 8 / StreamBytes;

    /// <summary>Admits a stream, which must <see cref="Leave"/> later.</summary>
    /// <param name="credential">May have three quarters of the streams; null: no grants confine the caller.</param>
    /// <exception cref="ProblemException">The node or the credential has too many.</exception>
    public void Enter(string? credential)
    {
        lock (_gate)
        {
            if (_streams >= MaxStreams)
                throw new ProblemException(429, $"the node's limit of {MaxStreams} feed streams is reached (dynamo.memory)");
            if (credential is not null)
            {
                var own = _byCredential.GetValueOrDefault(credential);
                if (own >= MaxStreams - (MaxStreams / 4))
                    throw new ProblemException(429, $"{credential} has {own} of the node's {MaxStreams} feed streams (dynamo.memory)");
                _byCredential[credential] = own + 1;
            }
            _streams++;
        }
    }

    public void Leave(string? credential, long extraBytes)
    {
        lock (_gate)
        {
            (_streams, _extraBytes) = (_streams - 1, _extraBytes - extraBytes);
            if (credential is not null && --_byCredential[credential] == 0) _byCredential.Remove(credential);
        }
    }

    /// <summary>Changes what a stream keeps beyond <see cref="StreamBytes"/>. Shrinking always succeeds.</summary>
    public bool TryResize(ref long extraBytes, long wanted)
    {
        lock (_gate)
        {
            if (wanted > extraBytes && _extraBytes - extraBytes + wanted > budget.Limit / 16) return false;
            (_extraBytes, extraBytes) = (_extraBytes - extraBytes + wanted, wanted);
            return true;
        }
    }
}
