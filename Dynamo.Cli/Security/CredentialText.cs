using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using Dynamo.Cli.Shared;
using Dynamo.Remoting;

namespace Dynamo.Cli.Security;

/// <summary>The settings by which nodes and clients use their files.</summary>
internal static partial class CredentialText
{
    public const string DefaultNodePath = "/etc/dynamo/tls";
    private const string NodePkcs12Name = "node.p12";

    public static string Pkcs12NameOf(Holder holder) => holder.IsNode ? NodePkcs12Name : "client.p12";

    /// <exception cref="UsageException">The file is not one line of text.</exception>
    public static string SecretIn(FileContent file)
    {
        var secret = file.ToText().TrimEnd('\r', '\n');
        if (secret.Length == 0 || secret != secret.Trim() || secret.Any(c => char.IsControl(c) || c == '\uFFFD'))
            throw new UsageException($"{file.Path} must have only the secret: one line of UTF-8, without spaces around it");
        return secret;
    }

    /// <summary>The HOCON file that a node includes.</summary>
    /// <param name="nodePath">Where the node has the folder with this file.</param>
    /// <param name="secret">Null: the file sets none.</param>
    public static string NodeSettings(string nodePath, string? secret)
    {
        var secretLine = secret is null
            ? "# The CA was adopted, so dynamo.cluster.secret stays as the node has it."
            : $"dynamo.cluster.secret = {Quote(secret)}";
        return $$"""
            # Include this file in the node's configuration. The node reloads the files below when they change.
            {{secretLine}}
            akka.remote.dot-netty.tcp {
              enable-ssl = on
              ssl {
                certificate.path = {{At(NodePkcs12Name)}}
                require-mutual-authentication = on
                authorities = {{At(CredentialFolder.AuthorityName)}}
                revoked = {{At(CredentialFolder.RevokedName)}}
              }
            }
            dynamo.http {
              certificate.path = {{At(NodePkcs12Name)}}
              tokens = {{At(CredentialFolder.TokensName)}}
            }

            """;

        string At(string name) => QuotePath(nodePath, name);
    }

    /// <returns>The path that <see cref="NodeSettings"/> was given. Null: the text does not tell.</returns>
    public static string? NodePathIn(FileContent settings)
    {
        var match = NodeCertificatePath().Match(settings.ToText());
        if (!match.Success) return null;
        using var path = JsonDocument.Parse($"\"{match.Groups["folder"].Value}\"");
        return path.RootElement.GetString();
    }

    public static string Include(string nodePath) => $"include {QuotePath(nodePath, CredentialFolder.SettingsName)}";

    /// <summary>A client's variables for the shell, and its settings in JSON.</summary>
    public static string ClientSettings(string certificate, string authorities, string revoked, bool isPowerShell)
    {
        return $$"""
            For dynamo, set these variables:
              {{Variable("DYNAMO_TLS_CERTIFICATE", certificate)}}
              {{Variable("DYNAMO_TLS_AUTHORITIES", authorities)}}
              {{Variable("DYNAMO_TLS_REVOKED", revoked)}}
            For a .NET program, add this to the client's configuration section:
              "Tls": { "Certificate": {{Quote(certificate)}}, "Authorities": {{Quote(authorities)}}, "Revoked": {{Quote(revoked)}} }
            """;

        string Variable(string name, string value) => isPowerShell
            ? $"$env:{name} = '{PowerShellQuote().Replace(value, "$0$0")}'"
            : $"export {name}='{value.Replace("'", @"'\''", StringComparison.Ordinal)}'";
    }

    private static string QuotePath(string folder, string name) => Quote($"{folder.TrimEnd('/', '\\')}/{name}");

    // A string in JSON is also one in HOCON, where it has no substitutions.
    private static string Quote(string text) => $"\"{JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(text)}\"";

    [GeneratedRegex(
        """(?m)^ *certificate\.path = "(?<folder>(?:[^"\\\x00-\x1f]|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})*)/node\.p12["]""",
        RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex NodeCertificatePath();

    // PowerShell also ends a string at a typographic quote.
    [GeneratedRegex("['\u2018-\u201b]", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex PowerShellQuote();
}
