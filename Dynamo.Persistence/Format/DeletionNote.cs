using Dynamo.Client;

namespace Dynamo.Persistence.Format;

/// <summary>Says which deleted events a snapshot stood for. It is stored before the head hides them.</summary>
/// <param name="DeletedTo">The deletion. If the head is beyond it, a release without notes has deleted more.</param>
/// <param name="Covered">A snapshot held the events up to here. A recovery that lacks it must not skip them.</param>
/// <param name="PurgingTo">Batches up to here may have been removed.</param>
internal sealed record DeletionNote(long DeletedTo, long Covered, long PurgingTo)
{
    private const string ContentTypePrefix = "application/octet-stream; note=";

    public static readonly DeletionNote Empty = new(0, 0, 0);

    public static DeletionNote Decode(ReadOnlyMemory<byte> value)
    {
        var from = StoredValue.Open(value);
        var note = new DeletionNote(from.Count(), from.Count(), from.Count());
        from.End();
        return note;
    }

    public byte[] Encode()
    {
        var to = StoredValue.Begin();
        to.Count(DeletedTo);
        to.Count(Covered);
        to.Count(PurgingTo);
        return to.ToArray();
    }

    /// <summary>The copy in a head's content type. The format of the head's value has no room for it.</summary>
    public static DeletionNote InContentType(DynamoKey key, string? type)
    {
        if (type?.StartsWith(ContentTypePrefix, StringComparison.Ordinal) != true) return Empty;
        var bytes = new byte[type.Length];
        Convert.FromHexString(type.AsSpan(ContentTypePrefix.Length), bytes, out _, out var length);
        return StoredValue.Decode(key, bytes.AsMemory(0, length), Decode);
    }

    /// <inheritdoc cref="InContentType"/>
    public string? ToContentType() => this == Empty ? null : ContentTypePrefix + Convert.ToHexStringLower(Encode());

    /// <summary>The last hidden event that a recovery needs, either replayed or in its snapshot.</summary>
    public long CoveredIn(Head head) => DeletedTo < head.DeletedTo ? 0 : Math.Min(Covered, head.DeletedTo);

    /// <summary>No purge has touched the events after this number, whether or not they are hidden.</summary>
    public long IntactAfter(Head head) =>
        DeletedTo < head.DeletedTo ? head.Floor : Math.Max(PurgingTo, Math.Max(head.PurgedTo, head.Claim.Origin));

    /// <summary>As <see cref="IntactAfter"/>, within the hidden events. A link may bring a note without its head.</summary>
    public long PurgedIn(Head head) => Math.Min(head.Floor, IntactAfter(head));

    /// <summary>The later deletion wins. Within one deletion, the cover only shrinks.</summary>
    public DeletionNote Merge(DeletionNote other)
    {
        var later = (DeletedTo, -Covered).CompareTo((other.DeletedTo, -other.Covered)) >= 0 ? this : other;
        return later with { PurgingTo = Math.Max(PurgingTo, other.PurgingTo) };
    }
}
