using System.Collections.Immutable;
using Dynamo.Core.Gossip;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Tests.Requests;

namespace Dynamo.Core.Tests.Links;

/// <summary>Cases/link.txt and Cases/proofs.txt.</summary>
public sealed class LinkCaseTests
{
    private static readonly ImmutableArray<AgreedSetting> Settings =
        [new("dynamo.bucket.n", "3"), new("dynamo.bucket.conflicts", "siblings"), new("dynamo.limits.value-bytes", "1")];

    private TimeSpan _now;

    public static TheoryData<string> Links => [.. Case.Read("link.txt").Select(c => c.Title)];

    public static TheoryData<string> Proofs => [.. Case.Read("proofs.txt").Select(c => c.Title)];

    [Theory]
    [MemberData(nameof(Links))]
    public void Link(string title)
    {
        var (life, links, isHeld, needsProof) = (new LinkLife("east", "west"), LinkState.Empty, false, true);
        Case.Read("link.txt").Single(c => c.Title == title).Run(words => _now = Seconds(words[1]), words =>
        {
            switch (words)
            {
                case ["failed"]: life = life.Next(new LinkEvent.Failed("cut"), _now); break;
                case ["welcomed", var hash]:
                    life =
                    life.Next(new LinkEvent.Welcomed(hash == "same" ? links.Hash : 1), _now); break;
                case ["told", var fact]: life = life.Next(new LinkEvent.Told(FactsOf(fact)), _now); break;
                case ["proved"]: needsProof = false; break;
                case ["held" or "merged"]: isHeld = words[0] == "held"; break;
            }
            return $"{life.Stoppage(links, Settings, isHeld)?.Phase ?? life.Flow(links, needsProof)}"
                + (life.WhyNotReceive(Settings) is null ? ", receives" : ", refuses")
                + (life.DriftWarning(Settings) is null ? "" : ", warns")
                + (life.RolledBackAt is { } at ? $", rolled back at {at.TotalSeconds}" : "");
        });

        static SiteFacts FactsOf(string fact) => new([.. Settings.Select(s => s.Key == fact ? s with { Value = "other" } : s)])
        {
            Seeding = fact == "seeding" ? ["logs"] : [],
            MayBeCopy = fact == "copy",
        };
    }

    [Theory]
    [MemberData(nameof(Proofs))]
    public void Proof(string title)
    {
        var schedule = new ProofSchedule(Seconds("1"), Seconds("10"), Seconds("30"), TimeSpan.Zero);
        var (needs, point, node) = (default(TimeSpan?), default(RecoveryPoint?), "up");
        Case.Read("proofs.txt").Single(c => c.Title == title).Run(Change, words =>
        {
            if (words is ["passed", "Done"] && schedule.Stage == ProofStage.Proving) schedule.Proved(0);
            var stage = words switch
            {
                ["tick", var time] => schedule.Tick(_now = Seconds(time), needs, [0], canProve: node != "crashed"),
                ["passed", var result] => schedule.Passed(Enum.Parse<PassResult>(result), _now),
                _ => schedule.Gathered(words[0] == "gathered", point, isCarried: node == "up"),
            };
            return $"{stage}" + (schedule.Proof is { } proof && proof.Partitions.Contains(0)
                ? $", proof of {proof.Start.TotalSeconds}" : "");
        });

        void Change(string[] words)
        {
            if (words is ["needs", var after]) needs = Seconds(after);
            else if (words is ["point", var at]) point = new(Seconds(at), 0);
            else node = words[0];
        }
    }

    private static TimeSpan Seconds(string text) => TimeSpan.FromSeconds(int.Parse(text));
}
