using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Dynamo.Core.Access;

/// <summary>Who may use HTTP: the lines of the file that <c>dynamo.http.tokens</c> names.</summary>
internal sealed class TokenList
{
    private TokenList(IReadOnlyList<AccessToken> all) => All = all;

    public IReadOnlyList<AccessToken> All { get; }

    /// <summary>Whether each token has the role admin, by credential.</summary>
    public ILookup<string, bool> Admins => All.ToLookup(token => token.Credential, token => token.Role == AccessRole.Admin);

    public static string[] LinesOf(string text) => text.Split(["\r\n", "\n", "\r"], StringSplitOptions.None);

    public static byte[] HashOf(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));

    /// <exception cref="FormatException">A line is malformed. The message names its number and the cause.</exception>
    public static TokenList Parse(IEnumerable<string> lines)
    {
        var all = new List<AccessToken>();
        var number = 0;
        foreach (var line in lines)
        {
            number++;
            if (line.TrimStart() is "" or ['#', ..]) continue;
            all.Add(ParseLine(line, number));
        }
        return new TokenList(all);
    }

    /// <returns>Null: no such token. It may have expired.</returns>
    public AccessToken? Find(string given)
    {
        // An unset shell variable puts the hash of the empty string into the file.
        if (given.Length == 0) return null;
        var hash = HashOf(given);
        // All are compared, in the same time: an answer's time tells nothing about the hashes.
        AccessToken? found = null;
        foreach (var token in All)
            if (CryptographicOperations.FixedTimeEquals(token.Hash, hash)) found = token;
        return found;
    }

    // Errors quote no field: a token may have been pasted in its place.
    private static AccessToken ParseLine(string line, int number)
    {
        var fields = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (fields is [_, _, _, _, ['#', ..], ..]) fields = fields[..4];
        if (fields is not [var role, var expiry, var name, var hash])
            throw Error($"the number of space-separated fields is {fields.Length}");
        if (role is not ("client" or "admin")) throw Error("the role is neither 'client' nor 'admin'");
        DateTimeOffset? end = expiry is "never" or "9999-12-31" ? DateTimeOffset.MaxValue
            : DateTimeOffset.TryParseExact(expiry, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var day) ? day.AddDays(1) : null;
        if (end is null) throw Error("the expiry is neither a date (YYYY-MM-DD) nor 'never'");
        if (hash.Length != 2 * SHA256.HashSizeInBytes || !hash.All(char.IsAsciiHexDigit))
            throw Error("the hash is not a SHA-256 of 64 hex digits");
        var granted = role == "admin" ? AccessRole.Admin : AccessRole.Client;
        return new AccessToken(granted, end.Value, name, Convert.FromHexString(hash));

        FormatException Error(string cause) => new($"line {number}: expected 'role expiry name hash', but {cause}");
    }
}

internal enum AccessRole
{
    Nobody,
    Client,
    Admin,
}

/// <param name="Expiry">From this moment on it is refused.</param>
/// <param name="Hash">SHA-256 of the token: the file tells it to nobody.</param>
internal sealed record AccessToken(AccessRole Role, DateTimeOffset Expiry, string Name, byte[] Hash)
{
    public string Credential { get; } = Credentials.OfToken(Name);
}
