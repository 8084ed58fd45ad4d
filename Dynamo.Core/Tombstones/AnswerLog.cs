using System.Collections.Immutable;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Tombstones;

/// <summary>A store's last commit at each of its latest answers to roll calls, oldest first.</summary>
/// <param name="IsTrusted">The operator has marked the store as a copy, and it has not met all members since.</param>
internal sealed record AnswerLog(long Founding, ImmutableArray<(long Call, long Commit)> Answers, bool IsTrusted)
{
    /// <summary>
    /// The calls that must complete after a tombstone's first answer. Every copy without the tombstone is then old to
    /// every member, even if the copy begins a call of its own. RollCallModelTests checks all interleavings.
    /// </summary>
    public const int CallsToReap = 5;

    public static readonly AnswerLog Empty = new(0, [], IsTrusted: false);

    /// <summary>The <c>Placement.SettledId</c> at the last answer.</summary>
    public uint Layout { get; init; }

    /// <summary>The first of the successive calls that this store has answered under that layout.</summary>
    public long SteadySince { get; init; }

    /// <summary>The layout for which the store may vouch: records that were sent under another have arrived. 0: none.</summary>
    public uint SteadyLayout => Last?.Call - SteadySince >= CallsToReap - 1 ? Layout : 0;

    public RollStamp? Last => Answers is [.., var last] ? new(Founding, last.Call) : null;

    public AnswerLog Add(RollStamp call, long commit, uint layout)
    {
        var earlier = Answers.Where(answer => call.Founding == Founding && answer.Call < call.Call);
        ImmutableArray<(long, long)> answers = [.. earlier.TakeLast(CallsToReap + 1), (call.Call, commit)];
        // Copies of different ages make the numbers jump. A run of successive calls needs every member.
        var hasMetAll = answers.Count(answer => call.Call - answer.Item1 <= CallsToReap) > CallsToReap;
        var isSteady = layout == Layout && (Last == call || Last == call with { Call = call.Call - 1 });
        return new(call.Founding, answers, IsTrusted && !hasMetAll)
        {
            Layout = layout,
            SteadySince = isSteady ? SteadySince : call.Call,
        };
    }

    /// <summary>The last commit whose tombstones may be reaped; 0: none.</summary>
    public long ReapableUpTo(RollCalls calls)
    {
        var last = calls.Stamp.Founding == Founding ? calls.Completed - CallsToReap : 0;
        return Answers.LastOrDefault(answer => answer.Call <= last).Commit;
    }

    public static AnswerLog Read(ref ByteReader from) =>
        new(from.Count(), from.List(2, static (ref answer) => (answer.Count(), answer.Count())), from.Bool())
        {
            Layout = from.Fixed32(),
            SteadySince = from.Count(),
        };

    public byte[] ToBytes()
    {
        var to = new ByteWriter();
        to.Count(Founding);
        to.List(Answers, answer =>
        {
            to.Count(answer.Call);
            to.Count(answer.Commit);
        });
        to.Bool(IsTrusted);
        to.Fixed32(Layout);
        to.Count(SteadySince);
        return to.ToArray();
    }
}
