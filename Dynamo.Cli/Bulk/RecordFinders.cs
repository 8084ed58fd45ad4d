using System.Text.Json;

namespace Dynamo.Cli.Bulk;

/// <summary>Tells a <see cref="JsonSequence"/> where records start.</summary>
internal interface IRecordFinder
{
    /// <summary>Called with each token that is not inside a record.</summary>
    /// <exception cref="InvalidDataException">The file does not have the expected shape.</exception>
    bool StartsRecord(ref Utf8JsonReader token);
}

/// <summary>The records are the values at one depth: 0 for top-level values, 1 for the elements of an array.</summary>
internal sealed class RecordsAtDepth(int depth) : IRecordFinder
{
    public bool StartsRecord(ref Utf8JsonReader token) => token.CurrentDepth == depth;
}

/// <summary>The records are the elements of the array at a path, such as data.users, of each top-level object.</summary>
internal sealed class RecordsInField(string path) : IRecordFinder
{
    private const int MaxNamedArrays = 20;

    // For each open object or array, the prefix of its fields' paths; null for arrays and everything inside them.
    private readonly Stack<string?> _open = [];
    private readonly List<string> _otherArrays = [];
    private string? _field;
    private int? _recordDepth;
    private bool _isFound;

    public bool StartsRecord(ref Utf8JsonReader token)
    {
        if (token.CurrentDepth == _recordDepth) return true;
        var (field, isRoot) = (_field, token.CurrentDepth == 0);
        _field = null;
        if (isRoot && token.TokenType is not (JsonTokenType.StartObject or JsonTokenType.EndObject))
            throw new InvalidDataException("--array needs a JSON object: omit it for a file that is itself an array");
        switch (token.TokenType)
        {
            case JsonTokenType.PropertyName when _open.Peek() is { } prefix:
                _field = prefix + token.GetString();
                break;
            case JsonTokenType.StartObject:
                _open.Push(isRoot ? "" : field is null ? null : $"{field}.");
                break;
            case JsonTokenType.StartArray:
                _open.Push(null);
                if (field == path) (_recordDepth, _isFound) = (token.CurrentDepth + 1, true);
                else if (field is not null && _otherArrays.Count < MaxNamedArrays) _otherArrays.Add(field);
                break;
            case JsonTokenType.EndObject or JsonTokenType.EndArray:
                _open.Pop();
                _recordDepth = null;
                if (isRoot) EndRoot();
                break;
        }
        return false;
    }

    private void EndRoot()
    {
        if (!_isFound)
        {
            var others = _otherArrays.Count == 0 ? "no array" : $"the arrays: {Fields.List(_otherArrays)}";
            throw new InvalidDataException($"there is no array \"{path}\"; the object has {others}");
        }
        _isFound = false;
        _otherArrays.Clear();
    }
}
