using Dynamo.Actors.Settings;
using Dynamo.Http.Documents;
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
/// <param name="budget">The node's.</param>
/// <param name="connectionStreams">See <see cref="NodeSizing.StreamsBeside"/>.</param>
internal sealed class FeedShare(InFlightBudget budget, int connectionStreams)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, int> _byCredential = new(StringComparer.Ordinal);
    private int _streams;
    private long _extraBytes;

    /// <summary>Admits a stream, which must <see cref="Leave"/> later.</summary>
    /// <param name="credential">May have three quarters of the streams; null: no grants confine the caller.</param>
    /// <param name="holdsConnection">The stream has a connection to itself, as in HTTP/1.1.</param>
    /// <returns>The refusal, if the node or the credential has too many streams.</returns>
    public Problem? TryEnter(string? credential, bool holdsConnection)
    {
        var (max, cause) = (NodeSizing.StreamsWithin(budget.Limit), "dynamo.memory");
        if (holdsConnection && connectionStreams < max)
            (max, cause) = (connectionStreams, "dynamo.http.max-connections, and the limit of open files");
        lock (_gate)
        {
            if (_streams >= max) return Problem.Of(429, $"the node's limit of {max} feed streams is reached ({cause})");
            if (credential is not null)
            {
                var own = _byCredential.GetValueOrDefault(credential);
                if (own >= NodeSizing.StreamsPerCredential(max))
                    return Problem.Of(429, $"{credential} has {own} of the node's {max} feed streams ({cause})");
                _byCredential[credential] = own + 1;
            }
            _streams++;
            return null;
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

    /// <summary>Changes what a stream keeps beyond <see cref="NodeSizing.StreamBytes"/>. Shrinking always succeeds.</summary>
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
