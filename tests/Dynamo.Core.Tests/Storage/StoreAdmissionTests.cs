using Dynamo.Core.Storage;
using Dynamo.Core.Tests.Requests;

namespace Dynamo.Core.Tests.Storage;

/// <summary>Runs Cases/refusals.txt.</summary>
public sealed class StoreAdmissionTests
{
    private StoreAdmission _store = new(IsHandingOff: false, IsSenderFenced: false, DiskRoom.Enough, Seconds("3"));
    private TimeSpan _commitDelay;

    public static TheoryData<string> Cases => [.. Case.Read("refusals.txt").Select(c => c.Title)];

    [Theory]
    [MemberData(nameof(Cases))]
    public void Refusal(string title) =>
        Case.Read("refusals.txt").Single(c => c.Title == title).Run(Change, words => WhyNot(words)?.ToString() ?? "taken");

    private static TimeSpan Seconds(string count) => TimeSpan.FromSeconds(int.Parse(count));

    private void Change(string[] words)
    {
        switch (words)
        {
            case ["handing-off"]: _store = _store with { IsHandingOff = true }; break;
            case ["sender-fenced"]: _store = _store with { IsSenderFenced = true }; break;
            case ["disk", var room]: _store = _store with { Room = Enum.Parse<DiskRoom>(room) }; break;
            case ["no-timeout"]: _store = _store with { RequestTimeout = null }; break;
            case ["commit-takes", var count, "s"]: _commitDelay = Seconds(count); break;
            default: throw new FormatException(string.Join(' ', words));
        }
    }

    private StoreRefusal? WhyNot(string[] words) => words switch
    {
        ["read"] => _store.WhyNotRead(allowsStale: false),
        ["read", "stale"] => _store.WhyNotRead(allowsStale: true),
        ["batch"] => _store.WhyNotBatch(isAntiEntropy: false),
        ["batch", "anti-entropy"] => _store.WhyNotBatch(isAntiEntropy: true),
        ["write", var content] => _store.WhyNotWrite(Enum.Parse<WriteContent>(content), bypassesRounds: false),
        ["write", var content, "bypass"] => _store.WhyNotWrite(Enum.Parse<WriteContent>(content), bypassesRounds: true),
        ["mint"] => _store.WhyNotMint(_commitDelay),
        ["steps"] => _store.WhyNotSteps(_commitDelay, timeLeft: null),
        ["steps", var count, "s", "left"] => _store.WhyNotSteps(_commitDelay, Seconds(count)),
        _ => throw new FormatException(string.Join(' ', words)),
    };
}
