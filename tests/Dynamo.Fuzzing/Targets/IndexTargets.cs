using Dynamo.Core.Indexes;

namespace Dynamo.Fuzzing.Targets;

/// <summary>The values of an indexed bucket. A value that made a follower throw would stop the index.</summary>
internal static class IndexTargets
{
    private static readonly IndexDeclaration[] Indexes =
    [
        .. Enum.GetValues<IndexSortType>()
            .Select(type => new IndexDeclaration("a.b") { IgnoresCase = true, SortPath = "s", SortType = type }),
    ];

    public static readonly Target Documents = new("indexed-documents", Decode, () =>
    [
        ByteNotes.Text("""{"a":{"b":["İ\ud83d\ude00",1.10,-2e300,true,null]},"s":"2030-01-31T09:30:00+14:00"}"""),
        ByteNotes.Text("""{"a":[{"b":"1e5"},{"b":{}}],"s":0.5e-7}"""),
    ])
    { BytesPerByte = 1000 };

    private static Action? Decode(byte[] input)
    {
        var all = Array.ConvertAll(Indexes, index => FieldTerms.Of(index, input));
        return all[0].Terms.Length == 0 ? null : () => Target.Demand(
            all[0].Terms.All(term => term.Text is null || all[0].Has(FieldTerm.Of(Indexes[0], term.Text))),
            "a document is not found by one of its terms");
    }
}
