using Dynamo.Core.Access;
using Dynamo.Http.Requests;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Access;

/// <summary>The holder of a request's token.</summary>
internal sealed class Caller(AccessToken token) : IParty
{
    public string Name => token.Credential;

    public AccessToken Token => token;

    /// <summary>Null: the caller was not confined when the request began.</summary>
    public Rights? Rights { get; set; }

    /// <summary>Checks the request against the current grants, on any thread.</summary>
    public Func<bool>? IsRevoked { get; set; }

    /// <returns>Null: the request needed no token.</returns>
    public static Caller? Of(HttpContext http) => http.Features.Get<IParty>() as Caller;
}
