namespace Dynamo.Cli.Bulk;

/// <summary>Swaps a delimiter such as § with the unit separator, because the CSV parser splits only at ASCII characters.</summary>
internal sealed class AsciiDelimiter(TextReader inner, char original) : TextReader
{
    public char Delimiter { get; } = char.IsAscii(original) ? original : '\u001f';

    /// <summary>Undoes the swap in a text that was read.</summary>
    public string Restore(string text) => Delimiter == original ? text : string.Create(text.Length, text, (copy, source) =>
    {
        source.CopyTo(copy);
        Swap(copy);
    });

    public override int Read(char[] buffer, int index, int count) => Read(buffer.AsSpan(index, count));

    public override int Read(Span<char> buffer)
    {
        var count = inner.Read(buffer);
        if (Delimiter != original) Swap(buffer[..count]);
        return count;
    }

    private void Swap(Span<char> text)
    {
        foreach (ref var next in text)
        {
            if (next == original) next = Delimiter;
            else if (next == Delimiter) next = original;
        }
    }
}
