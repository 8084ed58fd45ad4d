using System.Text;

namespace Dynamo.Core.Access;

/// <summary>The names by which grants know tokens and certificates.</summary>
internal static class Credentials
{
    public const string Syntax = "token:NAME or cert:ISSUER/NAME";

    private const int MaxBytes = 256;

    public static string OfToken(string name) => $"token:{name}";

    public static string OfCertificate(string issuer, string name) => $"cert:{issuer}/{name}";

    // The error does not quote the text: a token may have been pasted in place of its name.
    public static string? WhyInvalid(string credential) =>
        Encoding.UTF8.GetByteCount(credential) > MaxBytes ? $"a credential must have at most {MaxBytes} bytes"
        : credential.Any(char.IsControl) ? "a credential must have no control characters"
        : credential.Split(':', 2) switch
        {
            ["token", [_, ..] name] when !name.Any(char.IsWhiteSpace) => null,
            ["cert", var names] when names.Split('/', 2) is [[_, ..], [_, ..]] => null,
            _ => $"a credential is written {Syntax}, with the common names (CN) of the CA and the certificate",
        };
}
