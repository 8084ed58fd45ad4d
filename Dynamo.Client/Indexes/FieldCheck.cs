using Dynamo.Client.Syntax;
using Dynamo.Core.Indexes;
using Dynamo.Protocol;

namespace Dynamo.Client.Indexes;

/// <summary>
/// Checks that some record has the field of each declared index of one bucket, and that no index sorts numbers as text
/// (docs/decisions/feeds-and-indexes.md). It reads a bounded sample by ordinary requests, so its cost does not grow with the bucket.
/// </summary>
internal sealed class FieldCheck(DynamoClient client, ClusterDirectory here, string bucket, CancellationToken stop)
{
    public const int SampleSize = 20;

    private const int EntriesPerPage = 100;

    // By path: how the sampled records spell it.
    private readonly Dictionary<string, SortedSet<string>> _spellings = [];

    // By the name of each index that sorts as text.
    private readonly Dictionary<string, TextSortSample> _textSorts = [];
    private int _sampled;

    /// <inheritdoc cref="Proxy.LibrarySettings.Party"/>
    public object? Party { get; init; }

    private RequestSettings Fresh => RequestSettings.Fresh(null).For(Party);

    /// <param name="indexes">Declared indexes of the bucket.</param>
    /// <returns>The name of each index that has a finding, and the finding.</returns>
    /// <exception cref="DynamoException">The records or the entries cannot be read.</exception>
    public async IAsyncEnumerable<(string Index, string Note)> RunAsync(IReadOnlyList<IndexGeneration> indexes)
    {
        foreach (var index in indexes)
        {
            _spellings[index.Declaration!.Path] = new(StringComparer.Ordinal);
            if (index.Declaration is { SortPath: { } sortPath, SortType: IndexSortType.Text })
                _textSorts[index.Name] = new(sortPath);
        }
        var isWhole = await SampleAsync().ConfigureAwait(false);
        foreach (var index in indexes)
        {
            var note = IsFound(index.Declaration!.Path) ? null : await NoteAsync(index, isWhole).ConfigureAwait(false);
            note ??= _textSorts.GetValueOrDefault(index.Name)?.Note;
            if (note is not null) yield return (index.Name, note);
        }
    }

    private bool IsDecided => _spellings.Keys.All(IsFound) && _textSorts.Values.All(sort => sort.IsDecided);

    private bool IsFound(string path) => _spellings[path].Contains(path);

    /// <summary>Reads records until each path is found and each sort field is judged, or the sample is full.</summary>
    /// <returns>The sample has all records of the bucket.</returns>
    private async Task<bool> SampleAsync()
    {
        string? token = "";
        while (token is not null && _sampled < SampleSize && !IsDecided)
        {
            // The first record usually has all fields, and a short page asks few partitions.
            var size = _sampled == 0 ? 1 : SampleSize - _sampled;
            var page = await client.ListPageAsync(bucket, default, token, size, Fresh, stop).ConfigureAwait(false);
            // One at a time, so that only one record is in memory.
            foreach (var key in page.Keys) Add(await client.GetAsync(key, Fresh, stop).ConfigureAwait(false));
            token = page.Next;
        }
        return token is null;
    }

    private void Add(GetResult record)
    {
        if (!record.IsFound) return;
        _sampled++;
        foreach (var (path, spellings) in _spellings.Where(known => !IsFound(known.Key)))
            spellings.UnionWith(record.Values.SelectMany(value => FieldSpellings.Of(path, value)));
        foreach (var sort in _textSorts.Values)
            foreach (var value in record.Values) sort.Add(value);
    }

    private async Task<string?> NoteAsync(IndexGeneration index, bool isWhole)
    {
        var path = index.Declaration!.Path;
        var others = _spellings[path].Min is { } spelling ? $", but some have {spelling}, which differs in case" : "";
        if (isWhole && _sampled == 0) return $"no record has the field {path}, because the bucket {bucket} is empty";
        if (isWhole) return $"no record has the field {path}{others}";
        return await ReadEntriesAsync(index).ConfigureAwait(false) switch
        {
            Entries.None => $"no record has the field {path}{others}",
            Entries.OnlyUnreadable => $"no readable record has the field {path}{others}",
            _ when others != "" => $"none of {_sampled} sampled records has the field {path}{others}",
            _ => null,
        };
    }

    // A sample cannot rule out a rare field. A current index can, because it has read every record.
    private async Task<Entries> ReadEntriesAsync(IndexGeneration index)
    {
        var site = await client.CurrentSiteAsync(stop).ConfigureAwait(false);
        var open = OpenGeneration.Of(client, site, here.State, bucket, index.Name);
        if (open?.Definition.Generation.Label != index.Label) return Entries.Unknown;
        var status = await open.Reader.StatusAsync(stop, Party).ConfigureAwait(false);
        if (status.State != IndexState.Current) return Entries.Unknown;

        var layout = open.Definition.LayoutIn(here.ClusterName);
        var unreadable = layout.EntryOf(new("any", bucket), FieldTerms.UnreadableKey, default).Bytes;
        var majority = IndexStore.MajorityOf(here, layout.Bucket).For(Party);
        var found = Entries.None;
        for (string? token = ""; token is not null;)
        {
            var page = await client.ListPageAsync(layout.Bucket, layout.Prefix, token, EntriesPerPage, majority, stop)
                .ConfigureAwait(false);
            // The cursor and the sweep's marker have no sort key.
            foreach (var entry in page.Keys.Where(key => key.Sort is not null))
            {
                if (!entry.Bytes.Span.SequenceEqual(unreadable.Span)) return Entries.Some;
                found = Entries.OnlyUnreadable;
            }
            token = page.Next;
        }
        return found;
    }

    private enum Entries { Unknown, None, OnlyUnreadable, Some }
}
