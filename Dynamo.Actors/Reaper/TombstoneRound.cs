using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Tombstones;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Reaper;

/// <summary>The two steps that remove tombstones within one data centre. Both may complete on any thread.</summary>
internal sealed class TombstoneRound(DynamoSettings settings, ActorSystem system, ClusterView view)
{
    public Reaping Rules { get; } = new(view, settings.Bucket);

    /// <returns>For each tombstone, whether all members agree that it may go.</returns>
    public async Task<ImmutableArray<bool>> WitnessAsync(ImmutableArray<KeySet> tombstones)
    {
        var members = Rules.Witnesses.Select(member => member.Id).ToArray();
        var request = new KeyStatesRequest([.. tombstones.Select(item => item.Key)]);
        var states = await Task.WhenAll(members.Select(member => AskAsync<KeyStates>(member, request)));
        var fit = states.All(held => held.States.Length == tombstones.Length);
        var mayReap = SiteSerial.MayReap(view.State, settings.Cluster.Name);
        return
        [
            .. tombstones.Select((item, i) => fit && mayReap(item.Key.Bucket) && Rules.IsAgreed(
                item.Key, VersionCodec.Digest(item.Key, item.Set),
                members.Zip(states, (member, held) => (member, new HeldKey(held.States[i].Digest, held.States[i].HasHint)))
                    .ToDictionary())),
        ];
    }

    /// <returns>False: a primary has refused.</returns>
    public async Task<bool> ReapAsync(ImmutableArray<KeySet> tombstones)
    {
        var answers = await Task.WhenAll(
            from item in tombstones
            from primary in Rules.Primaries(item.Key).ToArray()
            group item by primary into batch
            select AskAsync<WriteAnswers>(batch.Key, new ReapBatch([.. batch])));
        return !answers.Any(answer => answer.Outcomes.Contains(WriteOutcome.Refused));
    }

    private Task<T> AskAsync<T>(NodeId node, IWireMessage request) =>
        NodePaths.Of(system, node, view.AddressOf(node)!.Value, NodePaths.Replica).Ask<T>(request, settings.Request.Timeout);
}
