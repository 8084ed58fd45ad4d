using Dynamo.Client;

namespace Dynamo.Cli.Shared;

/// <summary>The TLS of all commands that talk to a cluster. In the environment, since each of them needs it, and a password must not be in the list of processes.</summary>
internal static class TlsFromEnvironment
{
    /// <summary>For the program's help.</summary>
    public const string Help =
        "For TLS, set DYNAMO_TLS_CERTIFICATE (PKCS#12 or PEM file) and DYNAMO_TLS_AUTHORITIES (PEM file), "
        + "and if needed DYNAMO_TLS_REVOKED and DYNAMO_TLS_KEY (PEM files) and DYNAMO_TLS_PASSWORD.";

    /// <summary>Null: no TLS.</summary>
    /// <exception cref="UsageException">There are other variables, and no certificate: without it, all would go in the clear.</exception>
    public static DynamoTls? Read()
    {
        var (file, password, authorities) = (Variable("CERTIFICATE"), Variable("PASSWORD"), Variable("AUTHORITIES"));
        var key = Variable("KEY");
        if (file.Length > 0) return new DynamoTls(file, password, authorities) { Key = key, Revoked = Variable("REVOKED") };
        return key.Length + password.Length + authorities.Length == 0 ? null : throw new UsageException("DYNAMO_TLS_CERTIFICATE is missing, and other variables for TLS are set");
    }

    private static string Variable(string name) => Environment.GetEnvironmentVariable($"DYNAMO_TLS_{name}") ?? "";
}
