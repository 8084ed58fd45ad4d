using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Core.Links;
using Dynamo.Core.Replicas;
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
        var (basis, mayReap) = (Rules.Basis, SiteSerial.MayReap(view.State, settings.Cluster.Name));
        var questions = (
            from item in tombstones
            from witness in Rules.WitnessesOf(item.Key)
            select (item.Key, Witness: witness, IsPrimary: Rules.Primaries(item.Key).Contains(witness))).ToArray();
        var answers = tombstones.ToLookup(item => item.Key).ToDictionary(same => same.Key, _ => new Dictionary<NodeId, HeldKey>());
        // The primaries come last, so that they know of any hint that a witness has handed off before its response.
        foreach (var round in questions.GroupBy(question => question.IsPrimary).OrderBy(round => round.Key))
        {
            var asks = round.GroupBy(question => question.Witness, question => question.Key).Select(StatesAsync);
            foreach (var (key, witness, held) in (await Task.WhenAll(asks)).SelectMany(states => states))
                answers[key][witness] = held;
        }
        return ImmutableArray.CreateRange(tombstones, item => mayReap(item.Key.Bucket)
            && Rules.IsAgreed(item.Key, VersionCodec.Digest(item.Key, item.Set), answers[item.Key]));

        // A silent witness holds up only its own keys.
        async Task<IEnumerable<(StorageKey, NodeId, HeldKey)>> StatesAsync(IGrouping<NodeId, StorageKey> keys)
        {
            var request = new KeyStatesRequest([.. keys]) { Basis = basis };
            var response = await AskAsync<KeyStates>(keys.Key, request).OrNullOnTimeout();
            if (response?.States is { } states && states.Length == request.Keys.Length)
                return keys.Zip(states, (key, state) => (key, keys.Key, new HeldKey(state.Digest, state.IsVetoed)));
            return keys.Select(key => (key, keys.Key, new HeldKey(0, IsVetoed: true)));
        }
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
