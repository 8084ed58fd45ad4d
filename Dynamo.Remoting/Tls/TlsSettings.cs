using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport.DotNetty;

namespace Dynamo.Remoting;

/// <summary>The section <c>ssl</c> or, if it names no certificate, the <see cref="DotNettySslSetup"/> that the actor system was made with.</summary>
/// <param name="Chain">This node's certificate with its private key and intermediates, as it is now.</param>
/// <param name="RequireMutualAuthentication">The connecting side shows a certificate too.</param>
/// <param name="ValidateHostname">A server's certificate must match the host that was connected to.</param>
/// <param name="Roles">Null: every certificate may do everything.</param>
/// <param name="Refusal">The answer to a message that a role forbids; null: there is none.</param>
/// <param name="Custom">Decides in place of all other checks, if set.</param>
internal sealed record TlsSettings(
    Func<SslStreamCertificateContext> Chain,
    Trust Trust,
    bool RequireMutualAuthentication,
    bool ValidateHostname,
    IReadOnlyDictionary<string, Role>? Roles,
    Refusal? Refusal,
    CertificateValidationCallback? Custom)
{
    private const string OrganizationalUnit = "2.5.4.11";
    private const string NodeOfSite = "node@";

    public Func<X509Certificate2> Own => () => Chain().TargetCertificate;

    public static bool NamesCertificate(Config ssl) =>
        ssl.GetString("certificate.path", "").Length > 0 || OwnCertificate.IsByThumbprint(ssl);

    /// <exception cref="ConfigurationException">There is no usable certificate with a private key, or another file cannot be read.</exception>
    public static TlsSettings From(ActorSystem system, Config config)
    {
        var setup = system.Settings.Setup.Get<DotNettySslSetup>();
        if (setup.HasValue && !NamesCertificate(config))
        {
            var given = setup.Value;
            var chain = new Lazy<SslStreamCertificateContext>(() => CertificateChain.Of(given.Certificate));
            return new TlsSettings(
                () => chain.Value, new Trust(given.SuppressValidation, authorities: null, revoked: null), given.RequireMutualAuthentication,
                given.ValidateCertificateHostname, Roles: null, Refusal: null, given.CustomValidator);
        }
        return From(config, Logging.GetLogger(system, typeof(SocketTransport)));
    }

    /// <inheritdoc cref="From(ActorSystem, Config)"/>
    public static TlsSettings From(Config config, ILoggingAdapter log)
    {
        var isMutual = config.IsOn("require-mutual-authentication", usual: true);
        var (isSuppressed, roles) = (config.IsOn("suppress-validation"), isMutual && config.IsOn("use-roles") ? ReadRoles(config) : null);
        var authorities = Read("authorities", onlyRole: null);
        Authorities[] limited = [.. new[] { Read("link-authorities", Role.Link), Read("client-authorities", Role.Client) }.OfType<Authorities>()];
        if (limited.FirstOrDefault(some => isSuppressed || roles?.ContainsKey(some.OnlyRole!) != true) is { } unenforced)
            throw new ConfigurationException($"ssl.{unenforced.Setting} needs require-mutual-authentication = on, use-roles = on, "
                + $"suppress-validation = off, and the role {unenforced.OnlyRole} in ssl.roles");
        // The own cluster works without these CAs.
        foreach (var rootless in limited.Select(some => some.WhyRootless()).OfType<string>()) log.Warning("{0}", rootless);
        var revoked = Reloaded(config, "revoked", log, ReadRevoked);
        TlsSettings? settings = null;
        var own = OwnCertificate.From(config, log, (current, next) => NodeCertificate.CheckReplacement(settings!, current, next, log));
        settings = new TlsSettings(
            own, new Trust(isSuppressed, authorities, revoked) { Limited = limited },
            isMutual, config.IsOn("validate-certificate-hostname"), roles, Refusal.From(config), Custom: null);
        return settings;

        Authorities? Read(string setting, string? onlyRole)
        {
            // A start only warns of a missing root. A reload must not cut every connection for it.
            var needsRoot = false;
            var file = Reloaded(config, setting, log, content => ReadAuthorities(content, needsRoot));
            needsRoot = !isSuppressed;
            return file is null ? null : new Authorities(setting, file, onlyRole);
        }

        RevocationList ReadRevoked(FileContent file)
        {
            if (config.IsOn("skip-untrusted-lists")) return RevocationList.ReadSkippingUntrusted(file);
            return RevocationList.Read(
                file, authorities is null ? null : [.. limited.Prepend(authorities).SelectMany(some => some.File.Value)]);
        }
    }

    /// <summary>Judges a peer's certificate.</summary>
    /// <param name="ofServer">Only a server's certificate can be expected to name its host.</param>
    /// <param name="refused">Told why, in words.</param>
    public RemoteCertificateValidationCallback Validator(string peer, ILoggingAdapter log, bool ofServer, Action<string> refused) => (_, certificate, chain, errors) =>
    {
        if (Custom is not null) return Custom(certificate as X509Certificate2, chain, peer, errors, log);
        if (certificate is not X509Certificate2 shown)
        {
            refused("it presented no certificate");
            return false;
        }
        var reason = ofServer && ValidateHostname && errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) ? "host name mismatch"
            : WhyUntrusted(shown, chain, errors) ?? (Roles is null ? null : WhyNoRole(shown, ofServer))
                ?? (Trust.IsSuppressed ? null : WhyUnfit(shown));
        if (reason is not null) refused($"its certificate ({shown.Subject}) is refused: {reason}");
        return reason is null;
    };

    /// <returns>Null: everything may be sent with this certificate.</returns>
    public Role? RoleOf(X509Certificate2? certificate)
    {
        if (Roles is null || certificate is null) return null;
        if (Trust.OnlyRoleOf(certificate) is { } only) return Roles[only];
        var unit = UnitOf(certificate);
        if (!unit.StartsWith(NodeOfSite, StringComparison.Ordinal)) return Roles.GetValueOrDefault(unit);
        // A node whose own certificate names no site restricts no other, so certificates can be replaced one by one.
        return Roles.GetValueOrDefault(AreOfTwoSites(UnitOf(Own()), unit) ? Role.Link : "node");
    }

    public static bool AreOfTwoSites(string unit, string other) => unit != other
        && unit.StartsWith(NodeOfSite, StringComparison.Ordinal) && other.StartsWith(NodeOfSite, StringComparison.Ordinal);

    /// <summary>The roles that may send a message, in words.</summary>
    public string RolesFor(Envelope message) => string.Join(" or ", Roles!.Values.Where(role => role.May(message)).Select(role => role.Name).Order(StringComparer.Ordinal));

    /// <summary>A holder of a client's certificate must not pass for a node.</summary>
    public string? WhyNoRole(X509Certificate2 certificate, bool ofServer)
    {
        if (RoleOf(certificate) is not { } role) return $"its organizational unit (OU) is '{UnitOf(certificate)}', must be one of ssl.roles: {string.Join(", ", Roles!.Keys)}";
        return ofServer && role is { IsFree: false, Name: not Role.Link }
            ? $"the role {role.Name} is not that of a node" : null;
    }

    private string? WhyUntrusted(X509Certificate2 certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        var reason = Trust.WhyNot(certificate, chain, errors, IsOfNode(certificate) ? Role.Link : UnitOf(certificate));
        return reason == Trust.InWords(null) && IsOfNode(certificate) && IsOfNode(Own())
            ? $"{reason}. To link another data centre, add its authority to ssl.link-authorities" : reason;
    }

    private string? WhyUnfit(X509Certificate2 certificate)
    {
        var mayBeNode = MayBeNode(certificate);
        return KeyUsage.WhyNot(certificate, mayBeNode) ?? KeyUsage.WhyNotIssuers(Trust.ChainOf(certificate), mayBeNode);
    }

    // Without roles, only the units admin and client tell that the holder is no node.
    private bool MayBeNode(X509Certificate2 certificate) =>
        UnitOf(certificate) is not (Role.Admin or Role.Client) && RoleOf(certificate) is not { IsFree: false, Name: not Role.Link };

    public static bool IsOfNode(X509Certificate2 certificate) => IsNodeUnit(UnitOf(certificate));

    public static bool IsNodeUnit(string unit) => unit == "node" || unit.StartsWith(NodeOfSite, StringComparison.Ordinal);

    public static string UnitOf(X509Certificate2 certificate) =>
        certificate.SubjectName.EnumerateRelativeDistinguishedNames()
            .Where(name => !name.HasMultipleElements && name.GetSingleElementType().Value == OrganizationalUnit).Select(name => name.GetSingleElementValue()).FirstOrDefault() ?? "";

    private static Dictionary<string, Role> ReadRoles(Config config) =>
        config.GetConfig("roles")?.Root.GetObject().Items.ToDictionary(role => role.Key, role => new Role(role.Key, [.. role.Value.GetStringList()]))
            ?? throw new ConfigurationException("ssl.use-roles is on, and ssl.roles names none");

    private static X509Certificate2Collection ReadAuthorities(FileContent file, bool needsRoot)
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPem(file.ToText());
        if (all.Count == 0) throw new CryptographicException($"{file.Path} has no certificate");
        if (needsRoot && Authorities.WhyRootless(all) is { } reason) throw new CryptographicException($"{file.Path} {reason}");
        return all;
    }

    private static ReloadedFile<T>? Reloaded<T>(Config config, string name, ILoggingAdapter log, Func<FileContent, T> read)
    {
        if (config.GetString(name, "") is not { Length: > 0 } path) return null;
        try
        {
            return new ReloadedFile<T>(path, read, e => log.Error("ssl.{0} was changed and cannot be read; keeping the previous one: {1}", name, e.Message));
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ConfigurationException($"ssl.{name} cannot be read: {e.Message}", e);
        }
    }
}
