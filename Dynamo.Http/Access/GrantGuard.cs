using Akka.Actor;
using Dynamo.Actors.Access;
using Dynamo.Core.Access;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Dynamo.Http.Access;

/// <summary>Enforces the grants of tokens. The node's own client, which the routes use, is not confined.</summary>
/// <param name="timeout">How long a request waits for a starting node to learn the grants.</param>
internal sealed class GrantGuard(ActorSystem system, TimeSpan timeout, ILogger<TokenGuard> logger)
{
    private readonly AccessControl _access = AccessControl.Of(system);
    private readonly RefusedCallers _refused = new(TimeProvider.System, logger);

    public RequestDelegate Guarding(Route route) =>
        http => Caller.Of(http) is { } caller ? ServeAsync(http, caller, route) : route.Handler(http);

    private async Task ServeAsync(HttpContext http, Caller caller, Route route)
    {
        var (credential, names) = (caller.Token.Credential, http.Features.Get<PathNames>());
        string? refusal = null;
        if (caller.Token.Role != AccessRole.Admin)
        {
            // A node that does not serve must still be monitored.
            if (!_access.WhenCurrent.IsCompleted && route.Group != "metrics") await AwaitGrantsAsync(http);
            caller.Rights = _access.Policy.RightsOf(credential);
            caller.IsRevoked = () => WhyNot() is not null;
            refusal = WhyNot();
        }
        if (names is not null || refusal is not null)
            _access.Top.AddCaller(credential, requests: 1, refusal is null ? 0 : 1, system.Scheduler.MonotonicClock);
        if (refusal is not null)
        {
            _refused.Note(http, refusal);
            throw new ProblemException(Problem.Of(403, refusal, "Authorization") with { MayHaveTakenEffect = false });
        }
        await route.Handler(http);

        string? WhyNot() =>
            _access.Policy.RightsOf(credential) is { } rights ? RouteRights.WhyNot(route.Name, names, rights) : null;
    }

    private async Task AwaitGrantsAsync(HttpContext http)
    {
        try
        {
            await _access.WhenCurrent.WaitAsync(timeout, http.RequestAborted);
        }
        catch (TimeoutException)
        {
            throw new ProblemException(Problem.Of(503, "the node has not met its cluster yet, or is confirming its membership") with
            {
                MayHaveTakenEffect = false,
            });
        }
    }
}
