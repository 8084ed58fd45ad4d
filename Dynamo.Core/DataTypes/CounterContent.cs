using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Core.DataTypes;

/// <summary>
/// A counter: for each tenure that coordinated increments, their sum. An increment that a client sent again may have been counted in two tenures: each keeps
/// the ids of its last increments, so that a write found in both counts once, and the later tenure takes it back when it next coordinates one.
/// </summary>
internal sealed class CounterContent : DataContent
{
    public const int MaxFirst = UpdateLog.MaxFirst;
    public const int MaxAgain = UpdateLog.MaxAgain;

    public static readonly CounterContent Empty = new([]);

    private readonly ImmutableArray<Part> _parts;

    private CounterContent(ImmutableArray<Part> parts) => _parts = parts;

    /// <summary>One increment of a tenure.</summary>
    /// <param name="IsAgain">Another store was sent it before.</param>
    internal readonly record struct Counted(ulong WriteId, long By, bool IsAgain);

    /// <param name="Dot">The tenure's last increment.</param>
    /// <param name="Recent">The last increments of both kinds, each kind in order, the oldest first; they are part of the sum.</param>
    internal readonly record struct Part(Dot Dot, long Sum, ImmutableArray<Counted> Recent) : IDotted
    {
        /// <summary>Only during a join, which knows a sealed part by its original dot.</summary>
        public bool IsSealed { get; init; }

        public bool Has(ulong writeId)
        {
            foreach (var counted in Recent)
                if (counted.WriteId == writeId) return true;
            return false;
        }

        public Part Without(Predicate<Counted> isRemoved)
        {
            var sum = Recent.Where(counted => isRemoved(counted)).Aggregate((Int128)Sum, (left, counted) => left - counted.By);
            return this with { Sum = long.CreateSaturating(sum), Recent = Recent.RemoveAll(isRemoved) };
        }
    }

    public override DataKind Kind => DataKind.Counter;

    public override bool IsEmpty => _parts.IsEmpty;

    // Two tenures that count at the same time may leave the range together.
    public override DataView View => new DataView.Counter((long)Int128.Clamp(Total, long.MinValue, long.MaxValue));

    private Int128 Total
    {
        get
        {
            // Only two tenures can have counted one increment.
            if (_parts is [var only]) return only.Sum;
            Int128 sum = 0;
            var met = new HashSet<ulong>();
            foreach (var part in _parts)
            {
                sum += part.Sum;
                foreach (var counted in part.Recent)
                    if (!met.Add(counted.WriteId)) sum -= counted.By;
            }
            return sum;
        }
    }

    public override DataContent Join(DataContent other, Pasts pasts)
    {
        var theirs = ((CounterContent)other).UnderOriginalDots(pasts.Theirs);
        var mine = ImmutableArray.CreateRange(
            UnderOriginalDots(pasts.Mine), part => theirs.Where(their => their.Dot == part.Dot).Aggregate(part, Join));
        return new CounterContent(Sorted(ImmutableArray.CreateRange(
            Dotted.Join(mine, theirs, pasts, IsTwinRemoved),
            part => part.IsSealed ? new Part(SealedTenures.AliasOf(part.Dot), part.Sum, part.Recent) : part)));
    }

    // Resent increments stay for their longer window, and increments that two tenures have counted stay to count once.
    public override DataContent Seal(Predicate<Dot> mayBeSealed, List<Dot> aliases)
    {
        var parts = _parts;
        foreach (var part in _parts.Where(part => mayBeSealed(part.Dot)))
        {
            var kept = part.Recent.RemoveAll(c => !c.IsAgain && !_parts.Any(p => p.Dot != part.Dot && p.Has(c.WriteId)));
            if (kept.Length == part.Recent.Length) continue;
            aliases.Add(SealedTenures.AliasOf(part.Dot));
            parts = parts.Replace(part, new Part(aliases[^1], part.Sum, kept));
        }
        return parts == _parts ? this : new CounterContent(Sorted(parts));
    }

    // A part sums up its whole tenure, so it loses single increments and goes only with the last.
    public override DataContent Without(ImmutableArray<UpdateLog.Entry> updates) => new CounterContent(
    [
        .. from part in _parts
           let left = part.Without(counted => updates.Any(update => update.WriteId == counted.WriteId))
           where left.Sum != 0 || !left.Recent.IsEmpty || part.Recent.IsEmpty
           select left,
    ]);

    public override DataContent Apply(DataOperation operation, DataWrite write)
    {
        var by = ((DataOperation.Add)operation).By;
        var tenure = write.Dot.Tenure;
        var others = _parts.RemoveAll(p => p.Dot.Tenure == tenure);
        var sum = _parts.Where(p => p.Dot.Tenure == tenure).Aggregate((Int128)0, (total, p) => total + p.Sum);
        var recent = _parts.Where(p => p.Dot.Tenure == tenure).SelectMany(p => p.Recent).ToList();

        foreach (var counted in recent.ToArray())
        {
            if (!others.Any(p => p.Dot.Tenure.CompareTo(tenure) < 0 && p.Has(counted.WriteId))) continue;
            sum -= counted.By;
            recent.Remove(counted);
        }
        if (!_parts.Any(p => p.Has(write.WriteId)))
        {
            sum += by;
            if (write.WriteId != 0) recent.Add(new Counted(write.WriteId, by, write.IsAgain));
        }
        Forget(recent, isAgain: false, MaxFirst, others);
        Forget(recent, isAgain: true, MaxAgain, others);
        var after = IsInRange(sum) ? new CounterContent(others.Add(new Part(write.Dot, (long)sum, [.. recent])).Sort((a, b) => a.Dot.CompareTo(b.Dot))) : null;
        return after is not null && IsInRange(after.Total) ? after : throw new BadOperationException("the counter would overflow a signed 64-bit integer");
    }

    // Apart from sealing, parts with one dot differ only if a side has taken deleted increments out.
    private static Part Join(Part own, Part their) =>
        their.IsSealed && !own.IsSealed ? Join(their, own)
        : their.Recent.SequenceEqual(own.Recent) ? own
        : own.Without(counted => !their.Has(counted.WriteId));

    private static ImmutableArray<Part> Sorted(ImmutableArray<Part> parts) => parts.Sort((a, b) => a.Dot.CompareTo(b.Dot));

    private ImmutableArray<Part> UnderOriginalDots(CausalContext seen) => Sorted(ImmutableArray.CreateRange(
        _parts, part => SealedTenures.OriginalOf(part.Dot, seen) is { } dot ? part with { Dot = dot, IsSealed = true } : part));

    // A part sums up its whole tenure, so the other side must have seen and removed every increment in it.
    private static bool IsTwinRemoved(Part part, ImmutableArray<Part> theirs, Pasts pasts)
    {
        var (tenure, writeId) = (part.Dot.Tenure, pasts.Updates.TwinIn(pasts.Theirs, part.Dot)!.Value);
        var summed = CausalContext.Of(
            pasts.Mine.Vector.Where(dot => dot.Tenure == tenure), pasts.Mine.Cloud.Where(run => run.Tenure == tenure));
        return !theirs.Any(their => their.Dot.Tenure == tenure || their.Has(writeId))
            && pasts.Updates.WithTwins(pasts.Theirs).Covers(summed);
    }

    private static bool IsInRange(Int128 value) => value >= long.MinValue && value <= long.MaxValue;

    // The oldest first. What another tenure has counted too is kept until that one has taken it back.
    private static void Forget(List<Counted> recent, bool isAgain, int max, ImmutableArray<Part> others)
    {
        var tooMany = recent.Count(c => c.IsAgain == isAgain) - max;
        for (var i = 0; tooMany > 0 && i < recent.Count;)
        {
            if (recent[i].IsAgain != isAgain || others.Any(p => p.Has(recent[i].WriteId)))
            {
                i++;
                continue;
            }
            recent.RemoveAt(i);
            tooMany--;
        }
    }

    public override void Write(ByteWriter to)
    {
        to.Count(_parts.Length);
        foreach (var part in _parts)
        {
            VersionCodec.Write(to, part.Dot);
            to.Signed(part.Sum);
            Write(to, part.Recent, isAgain: false);
            Write(to, part.Recent, isAgain: true);
        }
    }

    private static void Write(ByteWriter to, ImmutableArray<Counted> increments, bool isAgain)
    {
        var count = 0;
        foreach (var counted in increments) count += counted.IsAgain == isAgain ? 1 : 0;
        to.Count(count);
        foreach (var counted in increments)
        {
            if (counted.IsAgain != isAgain) continue;
            to.Fixed64(counted.WriteId);
            to.Signed(counted.By);
        }
    }

    public static CounterContent Read(ref ByteReader from)
    {
        var parts = new Part[from.ListLength(13)];
        for (var i = 0; i < parts.Length; i++)
        {
            var dot = VersionCodec.ReadDot(ref from);
            var sum = from.Signed();
            var first = ReadIncrements(ref from, isAgain: false);
            parts[i] = new Part(dot, sum, first.AddRange(ReadIncrements(ref from, isAgain: true)));
        }
        return new CounterContent(ImmutableCollectionsMarshal.AsImmutableArray(parts));
    }

    private static ImmutableArray<Counted> ReadIncrements(ref ByteReader from, bool isAgain)
    {
        var count = from.ListLength(9);
        if (count == 0) return [];
        var increments = new Counted[count];
        for (var i = 0; i < count; i++) increments[i] = new Counted(from.Fixed64(), from.Signed(), isAgain);
        return ImmutableCollectionsMarshal.AsImmutableArray(increments);
    }
}
