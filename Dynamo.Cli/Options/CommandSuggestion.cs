using System.CommandLine;

namespace Dynamo.Cli.Options;

/// <summary>Guesses which command a word that is none was meant to be.</summary>
internal static class CommandSuggestion
{
    // In a word up to this length, two edits make a different word.
    private const int ShortWord = 4;

    // A shorter beginning fits too many commands.
    private const int MinPrefix = 3;

    /// <summary>The closest subcommands. One that belongs to a group comes with that group, as in "admin status".</summary>
    /// <returns>Empty: no name is close.</returns>
    public static string[] For(string word, Command parent)
    {
        var typed = word.ToLowerInvariant();
        var allowed = typed.Length <= ShortWord ? 1 : 2;
        var close =
            from candidate in CandidatesOf(parent)
            where Math.Abs(candidate.Name.Length - typed.Length) <= allowed || Begins(candidate.Name)
            let edits = Begins(candidate.Name) && candidate.Name != typed ? 1 : EditsBetween(typed, candidate.Name)
            where edits <= allowed
            group candidate.Words by (edits, candidate.Depth);
        return [.. close.MinBy(alike => alike.Key)?.Order(StringComparer.Ordinal) ?? Enumerable.Empty<string>()];

        bool Begins(string name) => typed.Length >= MinPrefix && name.StartsWith(typed, StringComparison.Ordinal);
    }

    private static IEnumerable<(string Name, string Words, int Depth)> CandidatesOf(Command parent)
    {
        foreach (var command in parent.Subcommands.Where(command => !command.Hidden))
        {
            yield return (command.Name, command.Name, 0);
            foreach (var (name, words, depth) in CandidatesOf(command)) yield return (name, $"{command.Name} {words}", depth + 1);
        }
    }

    /// <summary>The fewest insertions, deletions, replacements and swaps of neighbours that turn one word into the other.</summary>
    private static int EditsBetween(string from, string to)
    {
        var edits = new int[from.Length + 1][];
        edits[0] = [.. Enumerable.Range(0, to.Length + 1)];
        for (var i = 1; i <= from.Length; i++)
        {
            edits[i] = new int[to.Length + 1];
            edits[i][0] = i;
            for (var j = 1; j <= to.Length; j++)
            {
                var replaced = edits[i - 1][j - 1] + (from[i - 1] == to[j - 1] ? 0 : 1);
                edits[i][j] = Math.Min(replaced, 1 + Math.Min(edits[i - 1][j], edits[i][j - 1]));
                var isSwap = i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1];
                if (isSwap) edits[i][j] = Math.Min(edits[i][j], edits[i - 2][j - 2] + 1);
            }
        }
        return edits[from.Length][to.Length];
    }
}
