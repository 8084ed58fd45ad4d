using Dynamo.Core.Quorum;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Requests;

/// <summary>The latest response of each participant in a get, in the order of their first responses.</summary>
/// <remarks>A struct, to save each get an allocation. Its copies share one list.</remarks>
internal readonly struct ReadResponses(int capacity)
{
    private readonly List<Response> _responses = new(capacity);

    /// <summary>The participants that have sent a digest or a set.</summary>
    public PlaceSet Places
    {
        get
        {
            var places = PlaceSet.Empty;
            foreach (var response in _responses) places = places.With(response.Place);
            return places;
        }
    }

    public bool DigestsDiffer
    {
        get
        {
            foreach (var response in _responses)
                if (response.Digest != _responses[0].Digest) return true;
            return false;
        }
    }

    /// <summary>Adds a response, or replaces the participant's earlier one.</summary>
    public void Put(Response response)
    {
        for (var i = 0; i < _responses.Count; i++)
        {
            if (_responses[i].Place != response.Place) continue;
            _responses[i] = response;
            return;
        }
        _responses.Add(response);
    }

    /// <summary>Whether the set that this digest stands for is in hand.</summary>
    public bool HasSetOf(ulong digest)
    {
        foreach (var response in _responses)
            if (response.Set is { IsKnownByDigest: true } && response.Digest == digest) return true;
        return false;
    }

    /// <summary>Whether a set in hand has this digest and has seen the write.</summary>
    public bool Covers(ulong digest, Dot dot)
    {
        foreach (var response in _responses)
            if (response.Digest == digest && response.Set is { } set && set.Clock.Covers(dot)) return true;
        return false;
    }

    /// <summary>The digest of a set. It is computed only if the set is not that of a response.</summary>
    public ulong DigestOf(StorageKey key, VersionSet set)
    {
        foreach (var response in _responses)
            if (ReferenceEquals(response.Set, set)) return response.Digest;
        return VersionCodec.Digest(key, set);
    }

    public List<Response>.Enumerator GetEnumerator() => _responses.GetEnumerator();

    /// <param name="Set">Null: the participant has sent only its digest.</param>
    internal readonly record struct Response(int Place, ulong Digest, VersionSet? Set);
}
