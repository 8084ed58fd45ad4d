using System.CommandLine;
using Dynamo.Cli.Security;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Commands;

/// <summary>The options of `dynamo credentials issue` and `renew`.</summary>
internal sealed class CertificateOptions
{
    private readonly Option<string[]> _hosts = new("--host")
    {
        Description = "A node's host name or IP address, for HTTPS; repeatable, or a comma-separated list.",
    };

    private readonly Option<int> _days = new("--days")
    {
        Description = "Days until the certificate expires, at the latest with the CA.",
        DefaultValueFactory = _ => 365,
    };

    private readonly Option<string> _nodePath = new("--node-path")
    {
        Description = "Where the node will have its folder, for the paths in a new security.conf.",
        DefaultValueFactory = _ => CredentialText.DefaultNodePath,
    };

    public CertificateOptions(Command command)
    {
        command.Add(_hosts);
        command.Add(_days);
        command.Add(_nodePath);
    }

    public string[] Hosts(ParseResult parsed) =>
        [.. (parsed.GetValue(_hosts) ?? []).SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries))];

    public int Days(ParseResult parsed) =>
        parsed.GetValue(_days) is > 0 and var days ? days : throw new UsageException("--days must be at least 1");

    /// <returns>Null: the option was not given.</returns>
    public string? NodePath(ParseResult parsed)
    {
        if (parsed.GetResult(_nodePath) is not { Implicit: false }) return null;
        return parsed.GetValue(_nodePath) is [_, ..] path ? path : throw new UsageException("--node-path is empty: name a folder");
    }
}
