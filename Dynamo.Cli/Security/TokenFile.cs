using System.Security.Cryptography;
using Dynamo.Cli.Shared;
using Dynamo.Core.Access;

namespace Dynamo.Cli.Security;

/// <summary>Edits a folder's tokens file. Other tokens and comments stay as they are.</summary>
internal sealed class TokenFile
{
    public const string Header = "# role, last valid day, name, SHA-256 of the token\n";
    private readonly CredentialFolder _folder;
    private readonly List<string> _lines;

    /// <exception cref="UsageException">The file has a line that a node would refuse.</exception>
    public TokenFile(CredentialFolder folder)
    {
        _folder = folder;
        _lines = [.. TokenList.LinesOf(folder.Tokens.Exists ? folder.Tokens.Read().ToText() : Header)];
        if (_lines[^1].Length == 0) _lines.RemoveAt(_lines.Count - 1);
        try
        {
            TokenList.Parse(_lines);
        }
        catch (FormatException e)
        {
            throw new UsageException($"{folder.Tokens.Path}: {e.Message}", e);
        }
    }

    public IReadOnlyList<AccessToken> All => TokenList.Parse(_lines).All;

    /// <param name="lastDay">Null: the token never expires.</param>
    /// <param name="replaces">The name may be in use, and its tokens are removed.</param>
    /// <returns>The token. Only its hash is saved.</returns>
    public string Add(string role, string name, DateOnly? lastDay, bool replaces)
    {
        if (role is not ("client" or "admin")) throw new UsageException($"'{role}' is not a role: expected admin or client");
        Holder.CheckName(name);
        if (name.Any(char.IsWhiteSpace)) throw new UsageException("a token's name must have no spaces");
        if (RemoveLines(name) > 0 && !replaces)
            throw new UsageException($"there is a token {name}: rotate it, or add --force to replace it at once");
        return Append(role, name, lastDay);
    }

    public static string RoleOf(AccessToken token) => token.Role == AccessRole.Admin ? "admin" : "client";

    /// <returns>Null: the token never expires.</returns>
    public static DateOnly? LastDayOf(AccessToken token) =>
        token.Expiry == DateTimeOffset.MaxValue ? null : DateOnly.FromDateTime(token.Expiry.UtcDateTime).AddDays(-1);

    /// <summary>The name's last token in the file.</summary>
    // The error does not quote the name: a token may have been pasted in its place.
    public AccessToken NewestOf(string name) => All.LastOrDefault(token => token.Name == name)
        ?? throw new UsageException($"{_folder.Tokens.Path} has no token of that name");

    /// <summary>Adds a token with the role of the name's newest. The earlier ones stay valid.</summary>
    /// <inheritdoc cref="Add"/>
    public string Rotate(string name, DateOnly? lastDay) => Append(RoleOf(NewestOf(name)), name, lastDay);

    /// <summary>Removes all tokens of a name but the newest.</summary>
    public void Retire(string name)
    {
        var newest = NewestOf(name);
        var old = Enumerable.Range(0, _lines.Count).Where(i => IsOf(name, _lines[i])).SkipLast(1).ToArray();
        if (old.Length == 0) throw new UsageException($"{name} has only one token: rotate it first");
        if (newest.Expiry <= TimeProvider.System.GetUtcNow())
            throw new UsageException($"the newest token of {name} has expired: rotate it first");
        foreach (var i in old.OrderDescending()) _lines.RemoveAt(i);
        Save();
    }

    /// <summary>Removes all tokens of a name.</summary>
    public void Remove(string name)
    {
        NewestOf(name);
        RemoveLines(name);
        Save();
    }

    private static bool IsOf(string name, string line) => TokenList.Parse([line]).All.Any(token => token.Name == name);

    private int RemoveLines(string name) => _lines.RemoveAll(line => IsOf(name, line));

    private string Append(string role, string name, DateOnly? lastDay)
    {
        var token = RandomNumberGenerator.GetHexString(64, lowercase: true);
        var expiry = lastDay?.ToString("O") ?? "never";
        _lines.Add($"{role} {expiry} {name} {Convert.ToHexStringLower(TokenList.HashOf(token))}");
        Save();
        return token;
    }

    private void Save()
    {
        _folder.UpdateNodes();
        // Nothing may fail after this write, or a new token would be stored but never printed.
        _folder.WriteTokens(string.Concat(_lines.Select(line => $"{line}\n")));
    }
}
