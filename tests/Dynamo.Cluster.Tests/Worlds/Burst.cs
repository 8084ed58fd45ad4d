using Dynamo.Client;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>
/// Many small applications at once, which spread their requests evenly or all use one key, collection or index term. Together
/// they stay below every dynamo.limits.in-flight that a world draws, so a node must serve them all.
/// </summary>
internal sealed class Burst(Workload workload, Catalog catalog, Hotspot hotspot)
{
    public const int Applications = 16;
    private const int CallsInFlight = 6;
    private const int Rounds = 4;

    // The checker's time grows with the square of one key's writes.
    private const int RequestsPerWriteOfKey = 12;
    private int _requests;

    /// <param name="applications">Each application's endpoint, and its client unless it uses HTTP.</param>
    /// <param name="bystander">Reads other keys meanwhile. Without those, <see cref="Starvation"/> cannot judge a hotspot.</param>
    public async Task RunAsync(IEnumerable<(IEndpoint Endpoint, DynamoClient? Client)> applications, IEndpoint bystander)
    {
        var calls = Task.WhenAll(
            from application in applications
            from call in Enumerable.Range(0, CallsInFlight)
            select CallAsync(application.Endpoint, application.Client));
        for (var number = 0; !calls.IsCompleted; number++)
        {
            var get = new Operation(Verb.Get, new Key(Workload.Plain, $"bystander-{number}"));
            await workload.SendAsync(bystander, isStrict: false, get);
        }
        await calls;
    }

    private async Task CallAsync(IEndpoint endpoint, DynamoClient? client)
    {
        for (var round = 0; round < Rounds; round++)
        {
            var number = Interlocked.Increment(ref _requests);
            await (hotspot switch
            {
                Hotspot.Key => SendAsync(number % RequestsPerWriteOfKey == 0 ? Verb.Overwrite : Verb.Get, "burst"),
                Hotspot.Collection => SendAsync(Verb.Put, $"burst/{number}"),
                Hotspot.Term => number % 2 == 0 ? catalog.PutAsync(client, $"burst-{number}") : catalog.FindHotAsync(client),
                _ => SendAsync(Verb.Put, $"burst-{number}"),
            });
        }

        Task SendAsync(Verb verb, string name) =>
            workload.SendAsync(endpoint, isStrict: false, new Operation(verb, new Key(Workload.Plain, name)));
    }
}
