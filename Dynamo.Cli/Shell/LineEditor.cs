using System.Text;
using Spectre.Console.Rendering;

namespace Dynamo.Cli.Shell;

/// <summary>
/// Reads one line at a terminal: cursor keys, Home, End, Tab to complete, a history, and the control keys that bash has for the same.
/// PrettyPrompt 6.0.5 does not fit: it ignores Ctrl-D and Ctrl-W, selects all on Ctrl-A, cannot read this history file,
/// and crashes on a terminal that reports no size.
/// </summary>
/// <param name="completions">The words that may stand in the place of the last word of a text.</param>
internal sealed class LineEditor(string prompt, List<string> history, Func<string, IEnumerable<string>> completions)
{
    private readonly StringBuilder _text = new();
    private int _cursor;
    private int _at;

    // What was typed before the history was entered.
    private string _typed = "";

    public string Prompt { get; set; } = prompt;

    /// <summary>Ctrl-C ends the input. Otherwise it clears the line.</summary>
    public bool EndsByInterrupt { get; init; }

    /// <returns>Null: Ctrl-D on an empty line ended the input, or Ctrl-C.</returns>
    public string? Read()
    {
        (_cursor, _at, _typed) = (0, history.Count, "");
        _text.Clear();
        Show();
        // Here Ctrl-C clears the line; while a command runs, it interrupts the command.
        Console.TreatControlCAsInput = true;
        try
        {
            return ReadKeys();
        }
        finally
        {
            Console.TreatControlCAsInput = false;
        }
    }

    private string? ReadKeys()
    {
        while (true)
        {
            var key = Console.ReadKey(intercept: true);
            var isControl = key.Modifiers.HasFlag(ConsoleModifiers.Control);
            if (isControl && (key.Key == ConsoleKey.C ? EndsByInterrupt : key.Key == ConsoleKey.D && _text.Length == 0))
            {
                Console.Out.WriteLine();
                return null;
            }
            if (key.Key == ConsoleKey.Enter) return Done();
            if (isControl) Control(key.Key);
            else Edit(key);
            // The second half of the character comes at once.
            if (!char.IsHighSurrogate(key.KeyChar)) Show();
        }
    }

    private void Edit(ConsoleKeyInfo key)
    {
        switch (key.Key)
        {
            case ConsoleKey.Home: _cursor = 0; break;
            case ConsoleKey.End: _cursor = _text.Length; break;
            case ConsoleKey.LeftArrow: _cursor = Before(_cursor); break;
            case ConsoleKey.RightArrow: _cursor = After(_cursor); break;
            case ConsoleKey.UpArrow: Recall(_at - 1); break;
            case ConsoleKey.DownArrow: Recall(_at + 1); break;
            case ConsoleKey.Backspace: Remove(Before(_cursor), _cursor); break;
            case ConsoleKey.Delete: Remove(_cursor, After(_cursor)); break;
            case ConsoleKey.Tab: Complete(); break;
            case var _ when !char.IsControl(key.KeyChar): _text.Insert(_cursor++, key.KeyChar); break;
            default: break;
        }
    }

    private void Control(ConsoleKey key)
    {
        switch (key)
        {
            case ConsoleKey.C: Set(""); break;
            case ConsoleKey.A: _cursor = 0; break;
            case ConsoleKey.E: _cursor = _text.Length; break;
            case ConsoleKey.U: Remove(0, _cursor); break;
            case ConsoleKey.K: Remove(_cursor, _text.Length); break;
            case ConsoleKey.W: Remove(_text.ToString(0, _cursor).TrimEnd().LastIndexOf(' ') + 1, _cursor); break;
            case ConsoleKey.L: Console.Out.Write("\u001b[H\u001b[2J"); break;
            default: break;
        }
    }

    private string Done()
    {
        _cursor = _text.Length;
        Show();
        Console.Out.WriteLine();
        return _text.ToString();
    }

    private void Recall(int at)
    {
        if (at < 0 || at > history.Count) return;
        if (_at == history.Count) _typed = _text.ToString();
        _at = at;
        Set(at == history.Count ? _typed : history[at]);
    }

    // The part that all candidates share is filled in; of several, the list is shown when they share no more.
    private void Complete()
    {
        var before = _text.ToString(0, _cursor);
        var word = before[ShellWords.StartOfLast(before)..];
        string[] candidates = [.. completions(before).Where(c => c.StartsWith(word, StringComparison.Ordinal)).Distinct().Order(StringComparer.Ordinal)];
        if (candidates.Length == 0) return;
        var shared = candidates.Aggregate(SharedPrefix);
        if (candidates.Length == 1) shared += " ";
        if (shared.Length > word.Length)
        {
            _text.Insert(_cursor, shared[word.Length..]);
            _cursor += shared.Length - word.Length;
        }
        else if (candidates.Length > 1)
        {
            Console.Out.WriteLine();
            Console.Out.WriteLine(string.Join("  ", candidates));
        }
    }

    /// <summary>The longest common start of two texts, which does not end inside a surrogate pair.</summary>
    internal static string SharedPrefix(string first, string second)
    {
        var length = first.AsSpan().CommonPrefixLength(second);
        if (length > 0 && char.IsHighSurrogate(first[length - 1])) length--;
        return first[..length];
    }

    private void Set(string text)
    {
        _text.Clear().Append(text);
        _cursor = text.Length;
    }

    private void Remove(int from, int to)
    {
        _text.Remove(from, to - from);
        _cursor = from;
    }

    // An emoji is two chars, and the cursor never stands between them.
    private int Before(int at) => Math.Max(0, at > 1 && char.IsSurrogatePair(_text[at - 2], _text[at - 1]) ? at - 2 : at - 1);

    private int After(int at) => Math.Min(_text.Length, at + 1 < _text.Length && char.IsSurrogatePair(_text[at], _text[at + 1]) ? at + 2 : at + 1);

    // Writes the line anew, and then the part before the cursor again, which puts the cursor in its place however wide the characters are. A line longer than
    // the terminal shows the part around the cursor.
    private void Show()
    {
        var left = Math.Max(10, (Console.WindowWidth > 0 ? Console.WindowWidth : 80) - Prompt.Length - 1);
        var (start, end) = (_cursor, _cursor);
        while (start > 0 && (left -= Cells(Before(start), start)) >= 0) start = Before(start);
        while (end < _text.Length && (left -= Cells(end, After(end))) >= 0) end = After(end);
        Console.Out.Write($"\r{Prompt}{_text.ToString(start, end - start)}\u001b[K\r{Prompt}{_text.ToString(start, _cursor - start)}");
    }

    private int Cells(int from, int to) => new Segment(_text.ToString(from, to - from)).CellCount();
}
