using Dynamo.Client;
using Dynamo.Client.Typed;

namespace Dynamo.Tests.Checker;

/// <summary>
/// Callers that append their numbers to one linearizable key, or read it by an update that declines. A client combines
/// such updates. The key's last value is the order of all writes, so each response is checked against it. They must run
/// on one thread.
/// </summary>
public sealed class HotKeyUsers(Tally tally)
{
    private const int CallersPerInstance = 4;

    private readonly List<(int Number, int[] Seen, int KnownBefore, bool IsWritten)> _responses = [];
    private readonly HashSet<int> _withoutEffect = [];
    private int _calls;

    // The length of the longest value in any response so far.
    private int _known;

    public Task RunAsync(DynamoClient client, Func<bool> isOver) => Task.WhenAll([.. Enumerable.Range(0, CallersPerInstance)
        .Select(async _ =>
        {
            while (!isOver())
            {
                await CallAsync(client);
                await CallAsync(client);
                await client.PauseAsync(TimeSpan.FromSeconds(1), default);
            }
        })]);

    public async Task<IReadOnlyList<Violation>> CheckAsync(DynamoClient client)
    {
        var order = (await KeysOf(client).GetAsync("hot")).Value ?? [];
        List<Violation> found = [];
        Demand(order.Distinct().Count() == order.Length, "an update has taken effect twice");
        Demand(!order.Any(_withoutEffect.Contains), "an update that was refused or had no effect has taken effect");
        foreach (var (number, seen, knownBefore, isWritten) in _responses)
        {
            Demand(order.AsSpan().StartsWith(seen), $"update {number} has shown a value that the key never had");
            Demand(seen.Length >= knownBefore + (isWritten ? 1 : 0), $"update {number} has missed an earlier one");
        }
        return found;

        void Demand(bool holds, string text)
        {
            if (tally.Judges(Rule.Linearizable) && !holds) found.Add(new(Rule.Linearizable, text));
        }
    }

    private static DynamoBucket<int[]> KeysOf(IDynamoClient client) =>
        client.Bucket(LeaseUsers.Bucket, DynamoCodec.Document<int[]>()).RequireLinearizable();

    private async Task CallAsync(DynamoClient client)
    {
        var (number, knownBefore) = (++_calls, _known);
        var (outcome, error) = await DynamoResult.OfAsync(
            KeysOf(client).UpdateIfAsync("hot", _ => number % 3 > 0, before => [.. before ?? [], number]));
        if (outcome is { IsWritten: false } || error is { MayHaveTakenEffect: false }) _withoutEffect.Add(number);
        if (outcome is null) return;
        var seen = outcome.Current.Value ?? [];
        _responses.Add((number, seen, knownBefore, outcome.IsWritten));
        _known = Math.Max(_known, seen.Length);
    }
}
