using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using Dynamo.Cli.Shared;
using Dynamo.Remoting;

namespace Dynamo.Cli.Security;

/// <summary>Whom a certificate is for.</summary>
/// <param name="Name">The subject's common name (CN).</param>
/// <param name="Role">The subject's organizational unit (OU).</param>
/// <param name="Hosts">The alternative names. Null: there are none.</param>
internal sealed partial record Holder(string Name, string Role, X500DistinguishedName Subject, X509Extension? Hosts)
{
    // RFC 5280 allows 64 characters. Counting bytes also keeps the escaped folder name within 255.
    private const int MaxNameBytes = 64;

    public bool IsNode => TlsSettings.IsNodeUnit(Role);

    /// <summary>The name as one file name that is valid on every system. Other characters are escaped as %XX.</summary>
    public string FolderName
    {
        get
        {
            var escaped = Unsafe().Replace(Name, part => Escape(part.Value));
            return WindowsDevice().IsMatch(escaped) ? Escape(escaped[..1]) + escaped[1..] : escaped;
        }
    }

    /// <exception cref="UsageException">The name or the role is invalid.</exception>
    public static Holder Create(string role, string name)
    {
        CheckName(name);
        if (!KnownRole().IsMatch(role))
            throw new UsageException($"'{role}' is not a role: expected node, node@SITE, admin or client");
        // The builder encodes the last part first.
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(name);
        subject.AddOrganizationalUnitName(role);
        subject.AddOrganizationName("dynamo");
        return new Holder(name, role, subject.Build(), Hosts: null);
    }

    public static Holder Of(X509Certificate2 certificate) => new(
        NameOf(certificate), TlsSettings.UnitOf(certificate), certificate.SubjectName,
        certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault());

    public static string NameOf(X509Certificate2 certificate) =>
        certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false);

    /// <exception cref="UsageException">The name is empty or too long, or has a control character.</exception>
    public static void CheckName(string name)
    {
        if (string.IsNullOrWhiteSpace(name) || Encoding.UTF8.GetByteCount(name) > MaxNameBytes || name.Any(char.IsControl))
            throw new UsageException($"a name must have 1 to {MaxNameBytes} bytes of text, and no control characters");
    }

    /// <param name="hosts">Empty: the hosts stay as they are.</param>
    /// <exception cref="UsageException">A host is invalid, a node has none, or a client has one.</exception>
    public Holder WithHosts(IReadOnlyList<string> hosts)
    {
        if (hosts.Count == 0 && IsNode && Hosts is null)
            throw new UsageException($"the node {Name} needs --host, with each name or address that HTTPS callers use");
        if (hosts.Count == 0) return this;
        if (!IsNode) throw new UsageException("--host is only for nodes");
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
        {
            // The parser would read 10.0.0.010 as 10.0.0.8, and 10.1 as 10.0.0.1.
            if (IPAddress.TryParse(host, out var address) && !host.Contains(':') && address.ToString() != host)
                throw new UsageException($"--host '{host}' is ambiguous: give four decimal numbers without leading zeros");
            var isWildcard = host.StartsWith("*.", StringComparison.Ordinal);
            var kind = Uri.CheckHostName(isWildcard ? host[2..] : host);
            if (kind == UriHostNameType.Dns) names.AddDnsName(host.TrimEnd('.'));
            else if (kind != UriHostNameType.Unknown && address is not null) names.AddIpAddress(address);
            else throw new UsageException($"--host '{host}' is not a host name or IP address without a port");
        }
        return this with { Hosts = names.Build() };
    }

    private static string Escape(string text) => string.Concat(Encoding.UTF8.GetBytes(text).Select(b => $"%{b:X2}"));

    [GeneratedRegex(@"[^\p{L}\p{Nd}_.@-]+|\A[.-]|\.\z", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Unsafe();

    [GeneratedRegex(@"\A(?i:con|prn|aux|nul|com\d|lpt\d)(?:\.|\z)", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex WindowsDevice();

    [GeneratedRegex(@"\A(?:admin|client|node|node@[\w.-]{1,59})\z", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex KnownRole();
}
