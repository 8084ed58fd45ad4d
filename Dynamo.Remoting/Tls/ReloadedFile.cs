namespace Dynamo.Remoting;

/// <summary>
/// A parsed file that is reloaded when its content changes, checked at most once a second. Timestamps are ignored:
/// they miss a swapped symlink and a copy that preserves them. If a reload fails or hangs, the previous value stays.
/// </summary>
internal sealed class ReloadedFile<T>
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private readonly string _path;
    private readonly Func<FileContent, T> _parse;
    private readonly Action<Exception> _failed;
    private readonly TimeProvider _time;
    private readonly Lock _reading = new();
    private T _value;
    private byte[] _loaded;
    private byte[]? _reported;
    private long _checkedAt;
    private LateRead? _late;
    private bool _isSlow;

    /// <summary>Loads the file, and throws if that fails.</summary>
    /// <param name="failed">Called once for each later content that cannot be loaded.</param>
    public ReloadedFile(string path, Func<FileContent, T> parse, Action<Exception> failed, TimeProvider? time = null)
    {
        (_path, _parse, _failed, _time) = (path, parse, failed, time ?? TimeProvider.System);
        _checkedAt = _time.GetTimestamp();
        _loaded = File.ReadAllBytes(path);
        _value = parse(new FileContent(path, _loaded));
    }

    public T Value
    {
        get
        {
            lock (_reading)
            {
                if (_time.GetElapsedTime(_checkedAt) >= Interval) Reload();
                return _value;
            }
        }
    }

    private void Reload()
    {
        _checkedAt = _time.GetTimestamp();
        if (_late is { Read.HasEnded: true } ended)
        {
            // A slow disk must not keep the old value for ever, so a late result counts.
            _late = null;
            Load(ended.Read);
        }
        if (_late is { } hung && _time.GetElapsedTime(hung.Since) < hung.RetryAfter) return;
        var read = FileRead.Attempt(_path);
        if (!read.HasEnded)
        {
            NoteLate(read);
            return;
        }
        _late = null;
        _isSlow = false;
        Load(read);
    }

    // Each hung read keeps its thread, so the pauses between them double.
    private void NoteLate(FileRead read)
    {
        _late = new LateRead(read, _checkedAt, 2 * (_late?.RetryAfter ?? Interval));
        if (!_isSlow) _failed(new TimeoutException($"reading {_path} takes over {FileRead.Timeout.TotalMilliseconds} ms"));
        _isSlow = true;
    }

    private void Load(FileRead read)
    {
        byte[] content = [];
        try
        {
            content = read.GetContent();
            if (!content.SequenceEqual(_loaded)) _value = _parse(new FileContent(_path, content));
            (_loaded, _reported) = (content, null);
        }
        catch (Exception e)
        {
            // The next check tries again: a file that this one depends on may be replaced a moment later.
            if (_reported is null || !content.SequenceEqual(_reported)) _failed(e);
            _reported = content;
        }
    }

    /// <summary>The latest read that has outlasted its timeout.</summary>
    private sealed record LateRead(FileRead Read, long Since, TimeSpan RetryAfter);
}
