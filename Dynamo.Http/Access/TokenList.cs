using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Dynamo.Http.Access;

/// <summary>Who may use HTTP: the lines of the file that <c>dynamo.http.tokens</c> names.</summary>
internal sealed class TokenList
{
    private const string Form = "expected 'role expiry name hash', such as: client 2027-12-31 billing 9f86d0…";
    private readonly IReadOnlyList<Token> _all;

    private TokenList(IReadOnlyList<Token> all) => _all = all;

    /// <exception cref="FormatException">A line is none; the message names its number and what is wanted.</exception>
    public static TokenList Parse(IEnumerable<string> lines)
    {
        var all = new List<Token>();
        var number = 0;
        foreach (var line in lines)
        {
            number++;
            if (line.TrimStart() is "" or ['#', ..]) continue;
            all.Add(ParseLine(line) ?? throw new FormatException($"line {number}: {Form}"));
        }
        return new TokenList(all);
    }

    /// <returns>Null: no such token. It may have expired.</returns>
    public Token? Find(string given)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(given));
        // All are compared, in the same time: an answer's time tells nothing about the hashes.
        Token? found = null;
        foreach (var token in _all)
            if (CryptographicOperations.FixedTimeEquals(token.Hash, hash)) found = token;
        return found;
    }

    private static Token? ParseLine(string line)
    {
        if (line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) is not [var role, var expiry, var name, { Length: 2 * SHA256.HashSizeInBytes } hash]) return null;
        AccessRole? known = role switch { "client" => AccessRole.Client, "admin" => AccessRole.Admin, _ => null };
        DateTimeOffset? end = expiry is "never" or "9999-12-31" ? DateTimeOffset.MaxValue
            : DateTimeOffset.TryParseExact(expiry, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var day) ? day.AddDays(1) : null;
        if (known is null || end is null || !hash.All(char.IsAsciiHexDigit)) return null;
        return new Token(known.Value, end.Value, name, Convert.FromHexString(hash));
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
internal sealed record Token(AccessRole Role, DateTimeOffset Expiry, string Name, byte[] Hash);
