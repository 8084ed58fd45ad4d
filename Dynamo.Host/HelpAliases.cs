using System.CommandLine;
using System.CommandLine.Help;

namespace Dynamo.Host;

internal static class HelpAliases
{
    /// <summary>Removes the aliases /h and /? of --help, so that such a word can be a key, a value or a path.</summary>
    public static void RemoveSlashed(RootCommand root)
    {
        var aliases = root.Options.OfType<HelpOption>().Single().Aliases;
        aliases.Remove("/h");
        aliases.Remove("/?");
    }
}
