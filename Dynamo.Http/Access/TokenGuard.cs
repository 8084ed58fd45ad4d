using System.Text;
using Dynamo.Core.Access;
using Dynamo.Http.Errors;
using Dynamo.Http.Requests;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Dynamo.Http.Access;

/// <summary>Lets requests pass by their token, and logs who changes the cluster and who is refused.</summary>
/// <param name="tokens">Null: nobody is asked for one.</param>
/// <param name="audit">Gets the changes of the cluster.</param>
internal sealed partial class TokenGuard(Func<TokenList>? tokens, TimeProvider time, ILogger<TokenGuard> logger, ILogger audit)
{
    private const string Bearer = "Bearer ";
    private const string Basic = "Basic ";

    // As routes are found.
    private const StringComparison Routed = StringComparison.OrdinalIgnoreCase;
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromSeconds(1);
    private readonly RefusedCallers _refused = new(time, logger);

    public RequestDelegate Guarding(RequestDelegate next) => async http =>
    {
        var user = tokens is null ? "anyone" : Admit(http, tokens());
        await using var watch = AbortWhenWithdrawn(http);
        try
        {
            await next(http);
            LogChange(http, user, http.Response.StatusCode);
        }
        catch (Exception e)
        {
            // A change that failed may have taken effect.
            LogChange(http, user, Problems.Of(e)?.Status ?? StatusCodes.Status500InternalServerError);
            throw;
        }
    };

    /// <summary>What a path takes. Load balancers ask for health without a token; whatever is not known here is the administrator's.</summary>
    public static AccessRole RoleFor(PathString path) =>
        path.StartsWithSegments("/health", Routed) ? AccessRole.Nobody
        : new[] { "/buckets", "/metrics", "/openapi", "/docs" }.Any(start => path.StartsWithSegments(start, Routed)) ? AccessRole.Client
        : AccessRole.Admin;

    // An event stream, a listing or a slow upload must not outlive its token or its grant.
    private ITimer? AbortWhenWithdrawn(HttpContext http)
    {
        if (tokens is null) return null;
        var needed = RoleFor(http.Request.Path);
        if (needed == AccessRole.Nobody) return null;
        var given = TokenIn(http.Request.Headers.Authorization.ToString()) ?? "";
        var caller = Caller.Of(http);
        return time.CreateTimer(Recheck, null, RecheckInterval, RecheckInterval);

        void Recheck(object? state)
        {
            var token = tokens().Find(given);
            if (token is null || token.Expiry <= time.GetUtcNow() || token.Role < needed
                || caller?.IsRevoked?.Invoke() == true)
                http.Abort();
        }
    }

    private void LogChange(HttpContext http, string user, int status)
    {
        if (http.Request.Path.StartsWithSegments("/admin", Routed) && !HttpMethods.IsGet(http.Request.Method) && !HttpMethods.IsHead(http.Request.Method))
            Changed(audit, user, http.Connection.RemoteIpAddress, http.Request.Method, http.Request.Path, status);
    }

    /// <returns>The token's name.</returns>
    private string Admit(HttpContext http, TokenList list)
    {
        var needed = RoleFor(http.Request.Path);
        if (needed == AccessRole.Nobody) return "anyone";
        var given = TokenIn(http.Request.Headers.Authorization.ToString());
        var token = given is null ? null : list.Find(given);
        if (token is null || token.Expiry <= time.GetUtcNow())
        {
            // A browser asks its user then, and sends the password with all that its page does.
            http.Response.Headers.WWWAuthenticate = "Basic realm=\"AkkaDynamo: the password is a token\", charset=\"UTF-8\"";
            throw Refusal(http, 401, given is null ? "missing token: send the header 'Authorization: Bearer TOKEN'" : token is null ? "the token is unknown" : $"the token {token.Name} has expired");
        }
        http.Features.Set<IParty>(new Caller(token));
        return token.Role >= needed ? token.Name : throw Refusal(http, 403, $"the token {token.Name} has the client role, but admin is required");
    }

    private ProblemException Refusal(HttpContext http, int status, string reason)
    {
        _refused.Note(http, reason);
        return new ProblemException(status, reason, "Authorization");
    }

    private static string? TokenIn(string authorization)
    {
        if (authorization.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase)) return authorization[Bearer.Length..].Trim();
        if (!authorization.StartsWith(Basic, StringComparison.OrdinalIgnoreCase)) return null;
        var bytes = new byte[authorization.Length];
        if (!Convert.TryFromBase64String(authorization[Basic.Length..].Trim(), bytes, out var length)) return "";
        return Encoding.UTF8.GetString(bytes, 0, length).Split(':', 2) is [_, var password] ? password : "";
    }

    [LoggerMessage(2, LogLevel.Information, "{User} at {Address}: {Method} {Path}: {Status}")]
    private static partial void Changed(ILogger logger, string user, System.Net.IPAddress? address, string method, string path, int status);
}
