using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Storage;

/// <summary>The token ranges in which a store may lack acknowledged writes. Ranges include both ends.</summary>
internal sealed class StoreGaps
{
    private StoreGaps(ImmutableArray<(Token First, Token Last)> ranges, long generation, bool isNewStore) =>
        (Ranges, Generation, IsNewStore) = (ranges, generation, isNewStore);

    public static StoreGaps None { get; } = new([], 0, isNewStore: false);

    /// <summary>One gap over all tokens: a new store may replace a lost one.</summary>
    public static StoreGaps OfNewStore { get; } = new([(KeyRange.All.First, KeyRange.All.Last)], 1, isNewStore: true);

    /// <summary>Disjoint and in ascending order.</summary>
    public ImmutableArray<(Token First, Token Last)> Ranges { get; }

    /// <summary>Rises whenever a gap is opened, also within an open gap.</summary>
    public long Generation { get; }

    /// <summary>No gap has been opened since the one that the store was created with.</summary>
    public bool IsNewStore { get; }

    /// <summary>
    /// The gaps were opened for a store that replaces another, or is a copy. Not saved, and not sent to peers.
    /// </summary>
    public bool IsReplaced { get; private init; }

    /// <summary>A new store that has yet to learn whether it replaces a lost one.</summary>
    internal bool IsUndecided => IsNewStore && !IsEmpty;

    public bool IsEmpty => Ranges.IsEmpty;

    public bool Covers(Token token) => Overlaps(token, token);

    public bool Overlaps(Token first, Token last)
    {
        foreach (var gap in Ranges)
            if (gap.Last.Value >= first.Value) return gap.First.Value <= last.Value;
        return false;
    }

    /// <summary>Some token between two tokens is in a gap of each of the stores.</summary>
    public static bool HaveCommonToken(IEnumerable<StoreGaps> stores, Token first, Token last)
    {
        StoreGaps[] all = [.. stores];
        return MaxOverlap(all, first, last) == all.Length;
    }

    /// <summary>The largest number of the stores that have one token between two tokens in a gap.</summary>
    // An intersection of ranges begins where one of them begins.
    internal static int MaxOverlap(StoreGaps[] stores, Token first, Token last) =>
        stores.SelectMany(gaps => gaps.Ranges).Select(gap => gap.First).Append(first)
            .Where(token => token.Value >= first.Value && token.Value <= last.Value)
            .Max(token => stores.Count(gaps => gaps.Covers(token)));

    public StoreGaps Open(Token first, Token last) =>
        new([.. Without(first, last).Append((First: first, Last: last)).Order()], Generation + 1, isNewStore: false)
        {
            IsReplaced = IsUndecided || (IsReplaced && !IsEmpty),
        };

    /// <summary>For a store that turns out to be a copy.</summary>
    public StoreGaps OpenAll() => new(OfNewStore.Ranges, Generation + 1, isNewStore: false) { IsReplaced = true };

    public StoreGaps Close(Token first, Token last) =>
        Overlaps(first, last) ? new([.. Without(first, last)], Generation, IsNewStore) { IsReplaced = IsReplaced } : this;

    public static StoreGaps Read(ByteReader from)
    {
        var (generation, isNewStore) = (from.Count(), from.Bool());
        var ranges = ImmutableArray.CreateBuilder<(Token, Token)>();
        while (!from.AtEnd) ranges.Add((new Token(from.Fixed64()), new Token(from.Fixed64())));
        return new StoreGaps(ranges.DrainToImmutable(), generation, isNewStore);
    }

    public void Write(ByteWriter to)
    {
        to.Count(Generation);
        to.Bool(IsNewStore);
        foreach (var (first, last) in Ranges)
        {
            to.Fixed64(first.Value);
            to.Fixed64(last.Value);
        }
    }

    private IEnumerable<(Token First, Token Last)> Without(Token first, Token last)
    {
        foreach (var (from, to) in Ranges)
        {
            if (from.Value < first.Value) yield return (from, new Token(Math.Min(to.Value, first.Value - 1)));
            if (to.Value > last.Value) yield return (new Token(Math.Max(from.Value, last.Value + 1)), to);
        }
    }
}
