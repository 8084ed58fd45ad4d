using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.AntiEntropy;

/// <summary>
/// Moves one bucket between layers of the hash trees, by a scan of its keys in token order. Leaves are XORs, so the
/// same operation adds a key to a layer that lacks it and removes it from a layer that has it.
/// </summary>
/// <param name="prefix">See <see cref="StorageKey.EncodedStart"/>.</param>
/// <param name="layers">The layers that the bucket enters or leaves.</param>
internal sealed class LayerMove(byte[] prefix, Forest[] layers)
{
    // A page ends with its sixteenth of the ring, so that the seeks for a sparse bucket do not hold up the writer.
    private const ulong PageMask = ulong.MaxValue >> 4;

    private ulong _next;

    public byte[] Prefix => prefix;

    public bool IsDone { get; private set; }

    public KeyRange NextPage => new(new Token(_next), new Token(_next | PageMask));

    public bool HasPassed(Token token) => IsDone || token.Value < _next;

    /// <param name="keys">The bucket's first keys in <see cref="NextPage"/>.</param>
    public void Scanned(IReadOnlyList<KeySummary> keys)
    {
        foreach (var key in keys) Toggle(new RecordChange(key.Key.Token, key.Digest));
        var last = keys.Count > 0 ? keys[^1].Key.Token : NextPage.Last;
        (_next, IsDone) = (last.Value + 1, last == KeyRange.All.Last);
    }

    public void Toggle(RecordChange change)
    {
        foreach (var layer in layers) layer.TryApply(change);
    }
}
