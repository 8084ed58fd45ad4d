namespace Dynamo.Backup.Format;

/// <summary>The parts that together hold one copy of a partition: a base, and the deltas that follow it in a manifest.</summary>
internal sealed record PartChain(params ManifestPart[] Layers)
{
    public ManifestPart Top => Layers[^1];

    public PartContent Content => Top.Result ?? new(Top.Hash, Top.Records, Top.Bytes);

    public static IEnumerable<PartChain> Of(IEnumerable<ManifestPart> parts)
    {
        var chains = new List<List<ManifestPart>>();
        foreach (var part in parts)
        {
            if (part.Result is not null && chains is [.., var last]) last.Add(part);
            else chains.Add([part]);
        }
        return chains.Select(layers => new PartChain([.. layers]));
    }

    /// <summary>Sets the fields of the top part that describe the whole chain.</summary>
    public PartChain From(IReadOnlyList<string> sources, long? liveRecords) =>
        new([.. Layers[..^1], Top with { Sources = sources, LiveRecords = liveRecords }]);
}
