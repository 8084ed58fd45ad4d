using System.Runtime.Serialization;
using Dynamo.Core.Membership;
using Dynamo.Tests.Support;

namespace Dynamo.Protocol.Tests;

/// <summary>
/// Nodes and clients of the last version understand those of today, and the other way round: that is what an upgrade node by node, and the way back, need
/// (docs/operate/upgrades.md).
/// </summary>
public sealed class OldMessagesTests(SerializerFixture fixture) : SerializerTest(fixture)
{
    private const string Messages = "messages.txt";
    private const string Reads = "reads";

    /// <summary>Version and name of each message that was kept.</summary>
    public static TheoryData<string> Kept => [.. Versions.All];

    [Theory]
    [MemberData(nameof(Kept))]
    public void The_bytes_of_a_former_version_are_read_as_what_they_were(string version)
    {
        var wrong = new List<string>();
        foreach (var (name, manifest, hex) in LinesOf(version).Where(l => l.Name != Reads))
        {
            if (!Samples.All.TryGetValue(name, out var sample)) wrong.Add($"{name}: there is no such sample any more");
            else if (ReadOrFailure(manifest, hex) is var read && read != Shown.Of(sample)) wrong.Add($"{name} ({manifest}): {read}");
            else if (Serializer.Manifest(sample) == manifest && Convert.ToHexStringLower(Bytes(sample)) != hex) wrong.Add($"{name} ({manifest}): other bytes are written under the same manifest");
        }
        Assert.True(wrong.Count == 0, $"{version} is misunderstood. A form never changes in place: give it a new row in CodecRegistry.cs, and keep the old one.\n{string.Join('\n', wrong)}");
    }

    [Fact]
    public void The_last_version_reads_every_form_that_is_written()
    {
        var (last, known) = (Versions.All[^1], LinesOf(Versions.All[^1]).Where(l => l.Name == Reads).Select(l => l.Manifest).ToHashSet());
        // A message that the last version does not have at all is for features that wait until all nodes are upgraded.
        var messages = known.Select(MessageOf).ToHashSet();
        var early = Samples.All.Values.Select(m => Serializer.Manifest(m)).Distinct().Where(m => messages.Contains(MessageOf(m)) && !known.Contains(m)).ToArray();
        Assert.True(early.Length == 0, $"{last} does not read {string.Join(", ", early)}, so its nodes could not share a ring with today's. Read the new form in this version, and write it in the next.");
    }

    [WritesVersionFact]
    public void Writes_the_messages_of_this_version() => File.WriteAllLines(Versions.New(Messages),
    [
        .. CodecRegistry.ByManifest.Keys.Order(StringComparer.Ordinal).Select(manifest => $"{Reads} | {manifest} |"),
        .. Samples.All.Select(sample => $"{sample.Key} | {Serializer.Manifest(sample.Value)} | {Convert.ToHexStringLower(Bytes(sample.Value))}".TrimEnd()),
    ]);

    private static string MessageOf(string manifest) => manifest.Split('.')[0];

    private static IEnumerable<(string Name, string Manifest, string Hex)> LinesOf(string version) =>
        File.ReadLines(Versions.At(version, Messages)).Select(line => line.Split('|', StringSplitOptions.TrimEntries)).Select(parts => (parts[0], parts[1], parts[2]));

    private string ReadOrFailure(string manifest, string hex)
    {
        try
        {
            return Shown.Of(Serialization.Deserialize(Convert.FromHexString(hex), DynamoSerializer.SerializerId, manifest));
        }
        catch (SerializationException e)
        {
            return e.Message;
        }
    }
}
