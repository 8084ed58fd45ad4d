namespace Dynamo.Core.Tests.Tombstones;

/// <summary>
/// All interleavings of roll calls with a deleted value that wanders between two members that do not own its key. The
/// owners hold the tombstone throughout, and the reaper asks only the members whose vouch names the partition.
/// </summary>
public sealed class VouchModelTests
{
    // The product waits for five calls, and a message arrives within the four intervals between them.
    private const int Calls = 3;

    public enum Flaw { None, DeliveryKeepsTheCount, NewStoreVouches, NewStoreResponds, PrimariesAskedFirst, OneCall }

    private enum Word { None, Clean, Holds }

    [Theory]
    [InlineData(Flaw.None)]
    [InlineData(Flaw.DeliveryKeepsTheCount)]
    [InlineData(Flaw.NewStoreVouches)]
    [InlineData(Flaw.NewStoreResponds)]
    [InlineData(Flaw.PrimariesAskedFirst)]
    [InlineData(Flaw.OneCall)]
    public void A_value_outlives_its_tombstone_only_under_a_weakened_rule(Flaw flaw)
    {
        var start = new State(new(Holds: true, Vouch: Word.Holds, Steady: Calls), new(Holds: false, Vouch: Word.Clean, Steady: Calls));
        var (seen, open, reaped) = (new HashSet<State> { start }, new Queue<State>([start]), new List<State>());
        while (open.TryDequeue(out var state))
        {
            if (state is { HaveWitnessesAgreed: true, HavePrimariesAgreed: true }) reaped.Add(state);
            else foreach (var next in Steps(state, flaw).Concat(Steps(state.Swapped, flaw)).Where(seen.Add)) open.Enqueue(next);
        }

        Assert.NotEmpty(reaped);
        Assert.Equal(flaw != Flaw.None, reaped.Exists(state => state.One.MayHold || state.Other.MayHold));
    }

    // The steps of the first member, and of the reaper. A member that is down takes none.
    private static IEnumerable<State> Steps(State s, Flaw flaw)
    {
        var one = s.One;
        if (one.Holds)
        {
            yield return s with { One = one with { Holds = false }, Age = flaw == Flaw.DeliveryKeepsTheCount ? s.Age : -1 };
            if (s.Other.Awaits == 0) yield return s with { Other = s.Other with { Awaits = Calls - 1 } };
        }
        if (one.Awaits > 0)
        {
            yield return s with { One = one with { Awaits = 0 } };
            yield return s with { One = one with { Awaits = 0, Holds = true } };
        }
        yield return s with { One = one with { Holds = false, Steady = 0 } };
        // A round of the reaper is shorter than a call.
        if (s is { HaveWitnessesAgreed: false, HavePrimariesAgreed: false })
        {
            if (one is { HasAnswered: false, Awaits: not 1 }) yield return s with { One = one.Answered(flaw) };
            if (one.HasAnswered && s.Other.HasAnswered)
                yield return new(one with { HasAnswered = false }, s.Other with { HasAnswered = false }, Math.Min(Calls, s.Age + 1));
        }
        if (s.HavePrimariesAgreed == (flaw == Flaw.PrimariesAskedFirst) && one.Agrees(flaw) && s.Other.Agrees(flaw))
            yield return s with { HaveWitnessesAgreed = true };
        if (s.HaveWitnessesAgreed == (flaw != Flaw.PrimariesAskedFirst) && s.Age >= (flaw == Flaw.OneCall ? 1 : Calls))
            yield return s with { HavePrimariesAgreed = true };
    }

    /// <param name="Steady">The successive calls that this store has answered.</param>
    /// <param name="Awaits">A copy is on its way here, and arrives before so many further answers.</param>
    private sealed record Member(bool Holds, Word Vouch, int Steady, int Awaits = 0, bool HasAnswered = false)
    {
        public bool MayHold => Holds || Awaits > 0;

        public Member Answered(Flaw flaw) => new(
            Holds, Steady < Calls && flaw != Flaw.NewStoreVouches ? Word.None : Holds ? Word.Holds : Word.Clean,
            Math.Min(Calls, Steady + 1), Math.Max(0, Awaits - 1), HasAnswered: true);

        public bool Agrees(Flaw flaw) =>
            Vouch == Word.Clean || (Vouch == Word.Holds && !Holds && (Steady == Calls || flaw == Flaw.NewStoreResponds));
    }

    /// <param name="Age">The whole calls since a hint last delivered the deleted value.</param>
    private sealed record State(
        Member One, Member Other, int Age = -1, bool HaveWitnessesAgreed = false, bool HavePrimariesAgreed = false)
    {
        public State Swapped => this with { One = Other, Other = One };
    }
}
