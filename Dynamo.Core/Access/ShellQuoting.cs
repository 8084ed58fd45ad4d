namespace Dynamo.Core.Access;

/// <summary>Quotes an argument of a suggested command, so that the command can be pasted.</summary>
internal static class ShellQuoting
{
    public static string Quote(string argument) => Quote(argument, OperatingSystem.IsWindows());

    public static string Quote(string argument, bool isWindows)
    {
        var plain = isWindows ? @"/._-:\" : "/._-:";
        if (argument.Length > 0 && argument.All(c => char.IsLetterOrDigit(c) || plain.Contains(c))) return argument;
        // Double quotes work in sh, PowerShell and cmd, but do not stop expansions.
        if (!argument.AsSpan().ContainsAny(isWindows ? "$`" : "$`\"\\!")) return $"\"{argument}\"";
        return $"'{argument.Replace("'", isWindows ? "''" : @"'\''", StringComparison.Ordinal)}'";
    }
}
