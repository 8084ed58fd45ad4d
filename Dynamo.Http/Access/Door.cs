using System.Net.Security;
using System.Security.Cryptography;
using Akka.Configuration;
using Dynamo.Actors.Settings;
using Dynamo.Core.Access;
using Dynamo.Remoting;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Dynamo.Http.Access;

/// <summary>The files that decide who comes in: the tokens, and the certificate of HTTPS. Both may be replaced while the node runs.</summary>
internal sealed partial class Door
{
    /// <param name="shared">The transport's certificate, if HTTPS has the same file. It is checked at each reload.</param>
    /// <exception cref="ConfigurationException">A file cannot be read.</exception>
    public Door(HttpSettings http, ILogger<Door> logger, Func<SslStreamCertificateContext>? shared = null)
    {
        var tokens = Read(http.Tokens, "dynamo.http.tokens", logger, failed => new ReloadedFile<TokenList>(
            http.Tokens, file => TokenList.Parse(TokenList.LinesOf(file.ToText())), failed));
        Tokens = tokens is null ? null : () => tokens.Value;
        if (http is { Certificate: "", CertificateKey: not "" })
            throw new ConfigurationException("dynamo.http.certificate.key is set: also set dynamo.http.certificate.path");
        var certificate = Read(http.Certificate, "dynamo.http.certificate", logger, failed => CertificateChain.Watch(
            http.Certificate, http.CertificateKey,
            (file, key) => CertificateChain.Load(file, key, http.CertificatePassword), failed));
        Certificate = certificate is null ? null : shared ?? (() => certificate.Value);
    }

    /// <summary>Null: nobody is asked for one.</summary>
    public Func<TokenList>? Tokens { get; }

    /// <summary>Null: the node serves plain HTTP.</summary>
    public Func<SslStreamCertificateContext>? Certificate { get; }

    public void Open(ListenOptions listening)
    {
        if (Certificate is not { } certificate) return;
        listening.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = _ => new(new SslServerAuthenticationOptions { ServerCertificateContext = certificate() }),
        });
    }

    private static ReloadedFile<T>? Read<T>(
        string path, string setting, ILogger logger, Func<Action<Exception>, ReloadedFile<T>> watch)
    {
        if (path.Length == 0) return null;
        try
        {
            return watch(e => Stale(logger, setting, e.Message));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or FormatException)
        {
            throw new ConfigurationException($"{setting} = {path}: {e.Message.ReplaceLineEndings(" ")}", e);
        }
    }

    [LoggerMessage(3, LogLevel.Error, "{Setting} was changed and cannot be read; keeping the previous one: {Reason}")]
    private static partial void Stale(ILogger logger, string setting, string reason);
}
