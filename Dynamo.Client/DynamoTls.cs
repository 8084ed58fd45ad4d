using Akka.Configuration;

namespace Dynamo.Client;

/// <summary>TLS between a client and the nodes; they must have it too. docs/operate/certificates.md says how to make the files.</summary>
/// <param name="Certificate">PKCS#12 or PEM file with the client's certificate. Its organizational unit is <c>client</c> or <c>admin</c>.</param>
/// <param name="Password">Of that file or of the key; empty: none.</param>
/// <param name="Authorities">PEM file with the authorities whose nodes are trusted; empty: those of the operating system.</param>
public sealed record DynamoTls(string Certificate, string Password = "", string Authorities = "")
{
    /// <summary>PEM file with the private key; empty: the file <see cref="Certificate"/> has the key.</summary>
    public string Key { get; init; } = "";

    /// <summary>
    /// PEM file with revocation lists, by which the client refuses revoked nodes. Lists of CAs that it does not trust are
    /// skipped. Empty: none.
    /// </summary>
    public string Revoked { get; init; } = "";

    /// <summary>Does not show the password.</summary>
    public override string ToString() => $"TLS with {Certificate}";

    /// <summary>The transport's section <c>ssl</c>.</summary>
    internal Config Section => ToConfig().GetConfig("akka.remote.dot-netty.tcp.ssl");

    internal Config ToConfig() => ConfigurationFactory.ParseString($$"""
        akka.remote.dot-netty.tcp {
          enable-ssl = on
          ssl {
            certificate { path = {{Quoted(Certificate)}}, key = {{Quoted(Key)}}, password = {{Quoted(Password)}} }
            authorities = {{Quoted(Authorities)}}
            revoked = {{Quoted(Revoked)}}
            skip-untrusted-lists = {{(Revoked.Length > 0 ? "on" : "off")}}
          }
        }
        """);

    private static string Quoted(string text) => $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
