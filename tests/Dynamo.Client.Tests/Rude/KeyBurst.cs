using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests.Rude;

/// <summary>More calls on one key than can run within their timeout.</summary>
internal sealed class KeyBurst(IDynamoClient client, string run)
{
    private const int Calls = 3000;
    private static readonly RequestSettings Hurried = new(Timeout: TimeSpan.FromMilliseconds(300));

    /// <summary>The key must end as the last call that succeeded has left it, apart from the writes in doubt.</summary>
    public async Task<List<Finding>> WriteAsync(IDynamoClient reader)
    {
        var key = new DynamoKey($"{run}-writes", RudeCaller.Bucket);
        var errors = await AllAsync(i => IsRemove(i)
            ? client.RemoveAsync(key, Hurried)
            : client.OverwriteAsync(key, BitConverter.GetBytes(i), Hurried));
        var got = await reader.GetAsync(key, new RequestSettings(R: 3));
        var held = got.Values.Select(value => BitConverter.ToInt32(value.Span)).ToArray();
        var last = Array.FindLastIndex(errors, error => error is null);
        var hasNoOlder = held.All(call => call == last || IsInDoubt(errors[call]));
        var hasLast = last < 0 || IsRemove(last) || held.Contains(last) || errors[last..].Any(IsInDoubt);
        return Judge(errors, hasNoOlder && hasLast, $"{key} holds [{string.Join(", ", held)}] after call {last}");

        static bool IsRemove(int call) => call % 2 == 1;
    }

    /// <summary>Each update that succeeded must count once, also beside a rival that does not share the queue.</summary>
    public async Task<List<Finding>> UpdateAsync(IDynamoClient rival)
    {
        var name = $"{run}-updates";
        var counts = Array.ConvertAll([client, rival], c => c.Bucket(RudeCaller.LinearizableBucket, DynamoCodec.Document<int>()));
        var errors = await AllAsync(i => counts[i % 2].UpdateAsync(name, count => count + 1, Hurried, maxTries: 2));
        var held = (await counts[1].GetAsync(name)).Value;
        var done = errors.Count(error => error is null);
        return Judge(errors, held >= done && held <= done + errors.Count(IsInDoubt), $"{name} holds {held} after {done} updates");
    }

    private static Task<DynamoException?[]> AllAsync(Func<int, Task> call) =>
        Task.WhenAll(Enumerable.Range(0, Calls).Select(async i =>
            (DynamoException?)await Record.ExceptionAsync(() => call(i))));

    private static bool IsInDoubt(DynamoException? error) => error is { MayHaveTakenEffect: true };

    private static List<Finding> Judge(DynamoException?[] errors, bool isRight, string state)
    {
        var lasting = errors.Where(error => error is { IsTransient: false }).Take(1);
        List<Finding> findings = [.. lasting.Select(error => new Finding(Rule.BurstsInTurn, $"not transient: {error}"))];
        if (!isRight) findings.Add(new(Rule.BurstsInTurn, state));
        return findings;
    }
}
