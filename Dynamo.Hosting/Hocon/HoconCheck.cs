namespace Dynamo.Hosting.Hocon;

/// <summary>An include or reference in a text, and its position.</summary>
internal readonly record struct HoconMention(string Name, int Position);

/// <summary>
/// Checks a text before Akka.NET's parser reads it, and rejects what that parser would silently misread: unclosed or extra brackets, keys without a
/// value. Yields only the positions of includes, references and empty lists.
/// </summary>
internal sealed class HoconCheck
{
    private const int MaxDepth = 100;
    private readonly HoconTokens _at;
    private readonly List<HoconMention> _includes = [];
    private readonly List<HoconMention> _references = [];
    private readonly List<Range> _emptyLists = [];
    private int _depth;

    private HoconCheck(string text) => _at = new HoconTokens(text);

    /// <summary>Includes, in the order of the text.</summary>
    public IReadOnlyList<HoconMention> Includes => _includes;

    public IReadOnlyList<HoconMention> References => _references;

    /// <summary>Blanks between '[' and ']', which the parser reads as one element.</summary>
    public IReadOnlyList<Range> EmptyLists => _emptyLists;

    /// <exception cref="HoconSyntaxException">The text is not HOCON, or the parser would misread it.</exception>
    public static HoconCheck Of(string text)
    {
        var check = new HoconCheck(text);
        check.Document();
        return check;
    }

    private void Document()
    {
        _at.SkipBlanks();
        if (_at.Next == '{') Braces();
        else Members(open: null);
        _at.SkipBlanks();
        if (!_at.IsAtEnd) throw Refused(_at.Next == '}' ? "this '}' closes nothing" : "nothing may follow the last '}'");
    }

    private void Braces()
    {
        var open = _at.Position;
        Deepen();
        _at.Take();
        Members(open);
        _at.Take();
        _depth--;
    }

    private void Members(int? open)
    {
        while (true)
        {
            _at.SkipBlanks();
            if (_at.IsAtEnd && open is { } start) throw new HoconSyntaxException("unclosed '{'", start);
            if (_at.IsAtEnd || _at.Next == '}') return;
            if (_at.Next == ',') throw Refused("unexpected ','");
            if (IsInclude()) Include();
            else Member();
        }
    }

    private bool IsInclude()
    {
        if (!_at.IsNext("include")) return false;
        var probe = _at.Position;
        _at.Take("include".Length);
        var isInclude = !_at.IsAtEnd && (char.IsWhiteSpace(_at.Next) || _at.Next == '"');
        if (isInclude)
        {
            _at.SkipWithinLine();
            isInclude = _at.Next == '"' || _at.IsNext("file(") || _at.IsNext("url(") || _at.IsNext("classpath(") || _at.IsNext("required(");
        }
        _at.Take(probe - _at.Position);
        return isInclude;
    }

    private void Include()
    {
        var start = _at.Position;
        _at.Take("include".Length);
        if (_at.Next == '"') throw Refused("expected a space between include and the file name");
        _at.SkipWithinLine();
        var name = _at.Position;
        if (_at.Next != '"' || _at.IsNext("\"\"\"")) throw Refused("expected include \"file\"");
        _at.SkipQuoted();
        _includes.Add(new HoconMention(_at.Since(name)[1..^1], start));
        _at.SkipWithinLine();
        if (_at.Next == ',') throw Refused("',' is not supported after an include: use a new line");
    }

    private void Member()
    {
        var (start, outside) = (_at.Position, _depth);
        Key();
        while (true)
        {
            var end = _at.Position;
            var name = _at.Since(start).TrimEnd();
            _at.SkipBlanks();
            if (name.Contains('\n', StringComparison.Ordinal)) throw NoValue(name[..name.IndexOf('\n', StringComparison.Ordinal)].TrimEnd(), start);
            switch (_at.Next)
            {
                case '.':
                    // To Akka.NET's parser, a.b = 1 is nested as a { b = 1 } is.
                    Deepen();
                    _at.Take();
                    Key();
                    continue;
                case '{':
                    Braces();
                    _depth = outside;
                    _at.SkipWithinLine();
                    if (_at.Next == ',') throw Refused($"',' is not supported after '{name} {{ … }}': use a new line, or write '{name} = {{ … }},'");
                    return;
                case '=' when name.EndsWith('+'):
                    throw new HoconSyntaxException("'+=' is not supported: write the whole list", end - 1);
                case '=' or ':':
                    _at.Take();
                    Value(name, _at.Position - 1);
                    EndOfValue(isList: false);
                    _depth = outside;
                    return;
                default:
                    throw NoValue(name, start);
            }
        }
    }

    private void Key()
    {
        if (_at.Next == '"' && !_at.IsNext("\"\"\"")) _at.SkipQuoted();
        else if (_at.IsText && _at.Next != '.')
            while (_at.IsKey) _at.Take();
        else throw Refused($"expected a key, found {Shown()}");
    }

    private void Value(string name, int sign)
    {
        var isNextLine = _at.SkipBlanks();
        if (_at.IsAtEnd || _at.Next is ',' or '}' || (isNextLine && _at.IsText)) throw new HoconSyntaxException($"'{name}' has no value on its line", sign);
        Parts();
    }

    // Adjacent words on a line form one value.
    private void Parts()
    {
        var first = '\0';
        while (true)
        {
            var kind = _at.Next is '{' or '[' or '$' ? _at.Next : 't';
            if (first != '\0' && kind != first && (kind is '{' || first is '{' || (kind is 't' && first is '[') || (kind is '[' && first is 't')))
                throw Refused("cannot concatenate values of different types (string, list, object)");
            if (first is '\0' || kind is not '$') first = kind;
            switch (kind)
            {
                case '{': Braces(); break;
                case '[': List(); break;
                case '$': Reference(); break;
                default:
                    if (_at.Next == '"') _at.SkipQuoted();
                    else if (_at.IsText) _at.SkipText();
                    else throw Refused($"expected a value, found {Shown()}: quote strings that contain this character");
                    break;
            }
            while (_at.Next is ' ' or '\t') _at.Take();
            if (!_at.IsText && _at.Next is not ('{' or '[' or '$' or '"')) return;
        }
    }

    private void List()
    {
        var open = _at.Position;
        Deepen();
        _at.Take();
        var inside = _at.Position;
        _at.SkipBlanks();
        if (_at.Next == ']' && _at.Position > inside) _emptyLists.Add(inside.._at.Position);
        while (_at.Next != ']')
        {
            if (_at.IsAtEnd || _at.Next == '}') throw new HoconSyntaxException("unclosed '['", open);
            if (_at.Next == ',') throw Refused("unexpected ','");
            Parts();
            EndOfValue(isList: true);
            _at.SkipBlanks();
        }
        _at.Take();
        _depth--;
    }

    private void EndOfValue(bool isList)
    {
        _at.SkipWithinLine();
        if (_at.Next == ',') _at.Take();
        else if (_at.IsAtEnd || _at.Next == '\n' || _at.Next == '}' || (isList && _at.Next == ']')) return;
        else if (_at.Next is '=' or ':') throw Refused($"unexpected '{_at.Next}': quote the value, or start the next key on a new line");
        else throw Refused($"{Shown()} is not allowed in an unquoted value");
    }

    private void Reference()
    {
        var start = _at.Position;
        if (_at.IsNext("${?")) throw Refused("'${?…}' is not supported: use '${…}' with a defined setting");
        if (!_at.IsNext("${")) throw Refused("'$' is not allowed in an unquoted value");
        _at.Take(2);
        _at.SkipText();
        var name = _at.Since(start)[2..];
        if (_at.Next != '}' || name.Length == 0) throw new HoconSyntaxException("expected ${path}, without spaces or quotes", start);
        _at.Take();
        _references.Add(new HoconMention(name, start));
    }

    private void Deepen()
    {
        if (++_depth > MaxDepth) throw Refused($"nested more than {MaxDepth} deep");
    }

    private static HoconSyntaxException NoValue(string key, int position) => new($"'{key}' has no value: expected '= …' or '{{ … }}'", position);

    private string Shown() => _at.IsAtEnd ? "the end of the text" : char.IsWhiteSpace(_at.Next) ? "a blank" : $"'{_at.Next}'";

    private HoconSyntaxException Refused(string message) => new(message, _at.Position);
}
