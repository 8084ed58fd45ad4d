using Dynamo.Client.Syntax;

namespace Dynamo.Client.Paging;

internal enum BoundFault
{
    /// <summary>The item is an encoded number, and the bound is none.</summary>
    NoNumber,

    /// <summary>The item is an encoded time, and the bound is none.</summary>
    NoTime,

    /// <summary>The item is text that begins with a year and a month, and the bound does not begin like one.</summary>
    NoDate,

    /// <summary>The bound is an encoded number or time, and the item is a number or a date in plain text.</summary>
    PlainItems,

    /// <summary>The bound is an encoded number or time, and would have other text deleted, such as "#profile".</summary>
    TextInRange,
}

/// <summary>A bound that is not written in the encoding of the items' sort keys.</summary>
/// <param name="Field">The bound's name, such as "below".</param>
/// <param name="Part">The index of the tuple's part; 0 if the sort key is no tuple.</param>
/// <param name="Fault">How they differ.</param>
internal sealed record BoundMismatch(string Field, int Part, BoundFault Fault)
{
    /// <summary>The refusal, with the flag, parameter or call that cures it.</summary>
    /// <param name="stored">The sort key that the bound does not fit.</param>
    /// <param name="notation">Null: the caller is a .NET program.</param>
    /// <param name="isDelete">A delete cannot turn the judging off.</param>
    public string Describe(DynamoSortKey stored, SortNotation? notation, bool isDelete)
    {
        var name = notation?.NameOf(Field) ?? $"{nameof(DynamoQuery)}.{char.ToUpperInvariant(Field[0])}{Field[1..]}";
        var subject = Part == 0 ? name : $"part {Part + 1} of {name}";
        var items = $"sort keys such as '{KeySyntax.Format(stored.Bytes.Span)}'";
        var asText = notation?.OptionFor(SortType.Text) ?? nameof(DynamoQuery.BoundsAreText);
        var (cause, cure) = Fault switch
        {
            BoundFault.NoNumber => ("no encoded number", EncodeAs(SortType.Number, nameof(DynamoSortKey.FromNumber))),
            BoundFault.NoTime => ("no encoded time", EncodeAs(SortType.Time, nameof(DynamoSortKey.FromTime))),
            BoundFault.NoDate => ("no date", "write it as they are written, and a year with its separator"),
            BoundFault.TextInRange => ("an encoded number or time", $"add the other bound to keep them, or if all are text, use {asText}"),
            _ => ("an encoded number or time", $"they are text, so write it as they are written, with {asText}"),
        };
        return $"{subject} is {cause}, so it does not compare with {items}: {cure}";

        string EncodeAs(SortType type, string call)
        {
            var encode = notation is null
                ? $"encode it by {nameof(DynamoSortKey)}.{call}"
                : $"write it as a {SortSyntax.NameOf(type)}, with {notation.OptionFor(type)}";
            return isDelete ? encode : $"{encode} (if they are text, use {asText})";
        }
    }
}
