using Dynamo.Core.Indexes;

namespace Dynamo.Client.Indexes;

/// <summary>Looks for numbers in the sampled values of a sort field that an index orders as text.</summary>
internal sealed class TextSortSample(string sortPath)
{
    // The terms of an index on the sort field tell a JSON number, a number in quotes and other text apart.
    private readonly IndexDeclaration _field = new(sortPath);
    private readonly List<FieldTerm> _quotedNumbers = [];
    private bool _hasNumber;
    private bool _hasOtherText;

    /// <summary>Further records need not be read.</summary>
    public bool IsDecided => _hasNumber || _hasOtherText || HasMisorderedNumbers;

    /// <summary>Null: the sample gives no reason to doubt the sort type.</summary>
    public string? Note => _hasNumber || (HasMisorderedNumbers && !_hasOtherText)
        ? $"the sort field {sortPath} holds numbers, which sort as text (10 before 9) without --sort-type number"
        : null;

    // Digits in quotes may be meant as text, like postal codes. They count only if the two orders differ.
    private bool HasMisorderedNumbers
    {
        get
        {
            var inTextOrder = _quotedNumbers.OrderBy(term => term.Text, StringComparer.Ordinal).Select(term => term.Key);
            return !inTextOrder.SequenceEqual(inTextOrder.Order(StringComparer.Ordinal));
        }
    }

    public void Add(ReadOnlyMemory<byte> value)
    {
        if (FieldTerms.Of(_field, value).Terms is not [var term] || term.Text == "") return;
        if (term.Text is null) _hasNumber = true;
        else if (term.SharesKey) _quotedNumbers.Add(term);
        else _hasOtherText = true;
    }
}
