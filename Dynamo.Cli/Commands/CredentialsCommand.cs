using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Security;
using Dynamo.Cli.Shared;
using Dynamo.Core.Access;
using Dynamo.Remoting;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo credentials`: certificates and tokens in a folder. No command contacts a node.</summary>
internal static partial class CredentialsCommand
{
    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    public static Command Create() => new(
        "credentials", "Makes a cluster's certificates and access tokens in a folder, offline.")
    {
        Init(), Issue(), List(), Renew(), Revoke(),
        new Command("ca", "Extends the CA, or gives it a new key.") { Extend(), Rekey(), RetireKey() },
        new Command("token", "Adds, lists, rotates and removes access tokens for HTTP.")
        {
            AddToken(), ListTokens(), RotateToken(), RetireToken(), RemoveToken(),
        },
    };

    private static Command Init()
    {
        var secretFile = new Option<string?>("--secret-file")
        {
            Description = "A file with the cluster secret, such as a linked site's cluster-secret. Default: a random secret.",
        };
        var command = new Command("init", "Creates a CA and the cluster secret.") { secretFile };
        return InFolder(command, (parsed, path) =>
        {
            var given = parsed.GetValue(secretFile) is { } name ? new PrivateFile(name) : null;
            if (given is { Exists: false }) throw new UsageException($"--secret-file: there is no file '{given.Path}'");
            var secret = given is null ? null : CredentialText.SecretIn(given.Read());
            Directory.CreateDirectory(path);
            using var folder = new CredentialFolder(path);
            var issuer = Issuer.Create(folder, secret, Now);
            Print(parsed, $"Created the CA {issuer.Name} and the cluster secret in {path}. "
                + "Back it up, and keep it off the nodes.");
        });
    }

    private static Command Issue()
    {
        var role = new Argument<string>("role") { Description = "node, admin or client; node@SITE if sites share the CA." };
        var name = Name("The certificate's common name (CN), for grants and the audit log.");
        var force = CommandLine.Flag("--force", "Issue a name that is in use or revoked, and overwrite its files.");
        var command = new Command("issue", "Issues a certificate, and writes a folder for its holder.") { role, name, force };
        var options = new CertificateOptions(command);
        return InFolder(command, (parsed, path) =>
        {
            var holder = Holder.Create(parsed.GetRequiredValue(role), parsed.GetRequiredValue(name));
            using var folder = new CredentialFolder(path);
            var issuer = new Issuer(folder, Now);
            var nodePath = options.NodePath(parsed);
            using var certificate = issuer.Issue(
                holder.WithHosts(options.Hosts(parsed)), options.Days(parsed), nodePath, parsed.GetValue(force));
            Describe(parsed, folder, issuer, certificate, options.Days(parsed));
        });
    }

    private static Command List() =>
        InFolder(new Command("list", "Lists the role, expiry, state and name of the CA and of each certificate."), (parsed, path) =>
        {
            using var folder = new CredentialFolder(path, isReadOnly: true);
            var rows = new Issuer(folder, Now).List().ToArray();
            var width = rows.Max(row => row.Role.Length);
            foreach (var (role, certificate, state) in rows)
                Print(parsed, $"{role.PadRight(width)}  {DayOf(new(certificate.NotAfter))}  {state,-7}  {Holder.NameOf(certificate)}");
        });

    private static Command Renew()
    {
        var name = Name("The name that was issued.");
        var command = new Command("renew", "Issues a new key and certificate with the same subject. The old ones stay valid.");
        command.Add(name);
        var options = new CertificateOptions(command);
        return InFolder(command, (parsed, path) =>
        {
            using var folder = new CredentialFolder(path);
            var issuer = new Issuer(folder, Now);
            var nodePath = options.NodePath(parsed);
            using var certificate = issuer.Renew(
                parsed.GetRequiredValue(name), options.Hosts(parsed), options.Days(parsed), nodePath);
            Describe(parsed, folder, issuer, certificate, options.Days(parsed));
        });
    }

    private static Command Revoke()
    {
        var name = Name("The name that was issued.");
        return InFolder(new Command("revoke", "Revokes all certificates of a name.") { name }, (parsed, path) =>
        {
            using var folder = new CredentialFolder(path);
            var all = new Issuer(folder, Now).Revoke(parsed.GetRequiredValue(name));
            var certificates = all.Length == 1 ? "1 certificate" : $"{all.Length} certificates";
            Print(parsed, $"Revoked {certificates} of {parsed.GetValue(name)}. {CopyHint(folder, folder.Revoked)}");
            if (all.Any(certificate => Holder.Of(certificate).IsNode))
                Print(parsed, "Copy the clients' folders too, so that clients refuse that node.");
        });
    }

    private static Command AddToken()
    {
        var role = new Argument<string>("role") { Description = "admin or client." };
        var name = Name("The token's name, for grants and the audit log.");
        var expires = new Option<string>("--expires")
        {
            Description = "The last valid day in UTC, as YYYY-MM-DD, or never.",
            DefaultValueFactory = _ => "never",
        };
        var force = CommandLine.Flag("--force", "Replace the tokens that have this name.");
        var command = new Command("add", "Prints a new token once, and keeps only its hash.") { role, name, expires, force };
        return InFolder(command, (parsed, path) =>
        {
            var lastDay = LastDayOf(parsed.GetRequiredValue(expires));
            using var folder = new CredentialFolder(path);
            var token = new TokenFile(folder).Add(
                parsed.GetRequiredValue(role), parsed.GetRequiredValue(name), lastDay, parsed.GetValue(force));
            PrintToken(parsed, folder, token);
            if (parsed.GetValue(role) == Role.Client) Note(parsed, GrantHint(Credentials.OfToken(parsed.GetRequiredValue(name))));
        });
    }

    private static Command RotateToken()
    {
        var name = Name("The token's name.");
        var expires = new Option<string?>("--expires")
        {
            Description = "The last valid day in UTC, as YYYY-MM-DD, or never. Required if the old token expires.",
        };
        var command = new Command("rotate", "Prints a new token with the same role and grants. The old one stays valid.") { name, expires };
        return InFolder(command, (parsed, path) =>
        {
            using var folder = new CredentialFolder(path);
            var tokens = new TokenFile(folder);
            var old = tokens.NewestOf(parsed.GetRequiredValue(name));
            if (parsed.GetValue(expires) is null && TokenFile.LastDayOf(old) is { } day)
                throw new UsageException($"the last valid day of {old.Name} is {day:O}: give --expires for the new token");
            PrintToken(parsed, folder, tokens.Rotate(old.Name, LastDayOf(parsed.GetValue(expires) ?? "never")));
        });
    }

    private static Command RetireToken()
    {
        var name = Name("The token's name.");
        return InFolder(new Command("retire", "Removes all tokens of a name but the newest.") { name }, (parsed, path) =>
        {
            using var folder = new CredentialFolder(path);
            new TokenFile(folder).Retire(parsed.GetRequiredValue(name));
            Print(parsed, $"Only the newest token of {parsed.GetValue(name)} is left. {CopyHint(folder, folder.Tokens)}");
        });
    }

    private static Command ListTokens() =>
        InFolder(new Command("list", "Lists the role, last valid day and name of each token."), (parsed, path) =>
        {
            using var folder = new CredentialFolder(path, isReadOnly: true);
            foreach (var token in new TokenFile(folder).All)
            {
                var lastDay = TokenFile.LastDayOf(token)?.ToString("O") ?? "never";
                Print(parsed, $"{TokenFile.RoleOf(token),-6}  {lastDay,-10}  {token.Name}");
            }
        });

    private static Command RemoveToken()
    {
        var name = Name("The token's name.");
        return InFolder(new Command("remove", "Removes all tokens of a name.") { name }, (parsed, path) =>
        {
            using var folder = new CredentialFolder(path);
            new TokenFile(folder).Remove(parsed.GetRequiredValue(name));
            Print(parsed, $"Removed the token {parsed.GetValue(name)}. {CopyHint(folder, folder.Tokens)}");
        });
    }

    private static Argument<string> Name(string description) => new("name") { Description = description };

    /// <param name="run">Gets the folder's path.</param>
    private static Command InFolder(Command command, Action<ParseResult, string> run)
    {
        var folder = new Option<string>("--folder")
        {
            Description = "The folder with the CA and the tokens file.",
            DefaultValueFactory = _ => "credentials",
        };
        command.Add(folder);
        command.SetAction(parsed =>
        {
            try
            {
                var path = parsed.GetRequiredValue(folder);
                if (path.Length == 0) throw new UsageException("--folder is empty: name a folder");
                run(parsed, path);
            }
            catch (CryptographicException e)
            {
                throw new UsageException(e.Message, e);
            }
        });
        return command;
    }

    private static void Describe(ParseResult parsed, CredentialFolder folder, Issuer issuer, X509Certificate2 certificate, int days)
    {
        var holder = Holder.Of(certificate);
        var expiry = new DateTimeOffset(certificate.NotAfter);
        if (expiry == issuer.Expiry)
        {
            Note(parsed, $"warning: the certificate ends with the CA, on {DayOf(expiry)}. "
                + "For a later day, run 'dynamo credentials ca extend', and renew it");
        }
        if (holder.IsNode && days > Authority.MaxServerDays)
            Note(parsed, $"warning: Apple's systems refuse a server certificate that lasts over {Authority.MaxServerDays} days");
        Print(parsed, $"Wrote {folder.FolderOf(holder)} for {issuer.CredentialOf(holder)}, with the role {holder.Role}. "
            + $"It expires on {DayOf(expiry)}.");
        if (holder.IsNode)
        {
            Print(parsed, folder.NodePathOf(holder) is { } nodePath
                ? $"Copy that folder to the node, whose configuration needs the line: {CredentialText.Include(nodePath)}"
                : "Copy that folder to the node.");
            return;
        }
        var settings = CredentialText.ClientSettings(
            PathOf(CredentialText.Pkcs12NameOf(holder)), PathOf(CredentialFolder.AuthorityName), PathOf(CredentialFolder.RevokedName),
            OperatingSystem.IsWindows());
        if (holder.Role == Role.Client) Print(parsed, GrantHint(issuer.CredentialOf(holder)));
        parsed.InvocationConfiguration.Output.WriteLine(settings);

        string PathOf(string name) => Path.GetFullPath(folder.FileOf(holder, name).Path);
    }

    private static void PrintToken(ParseResult parsed, CredentialFolder folder, string token)
    {
        Print(parsed, token);
        Note(parsed, $"Keep the token: it cannot be shown again. {CopyHint(folder, folder.Tokens)}");
    }

    private static string GrantHint(string credential) =>
        $"A client needs a grant, such as: {new Grant(credential, AccessRight.Write, "BUCKET").Command}";

    private static string CopyHint(CredentialFolder folder, PrivateFile changed) => Directory.Exists(folder.Nodes)
        ? $"This takes effect when you copy the folders in {folder.Nodes} to their nodes."
        : $"This takes effect when you copy {changed.Path} to every node.";

    private static DateOnly? LastDayOf(string text)
    {
        if (text == "never") return null;
        if (!DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var day))
            throw new UsageException($"--expires '{text}' is neither a date (YYYY-MM-DD) nor 'never'");
        if (day < DateOnly.FromDateTime(Now.UtcDateTime)) throw new UsageException($"--expires {text} is in the past");
        return day;
    }

    private static string DayOf(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    private static void Note(ParseResult parsed, string line) =>
        parsed.InvocationConfiguration.Error.WriteLine(TerminalText.Line(line));

    private static void Print(ParseResult parsed, string line) =>
        parsed.InvocationConfiguration.Output.WriteLine(TerminalText.Line(line));
}
