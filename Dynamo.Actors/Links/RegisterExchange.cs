using Dynamo.Actors.Membership;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>Pushes the <see cref="SharedRegisters"/> to one linked site. A site without any sends nothing.</summary>
internal sealed class RegisterExchange(LinkNode node, LinkChannel channel)
{
    private BucketTable? _offered;

    /// <param name="isDue">
    /// Compare even if nothing has changed here, since the peer may have lost or refused an offer.
    /// </param>
    public async Task OfferAsync(bool isDue)
    {
        var state = node.View.State;
        if (!isDue && _offered == state.BucketTable) return;
        _offered = state.BucketTable;
        var own = SharedRegisters.Of(state, node.Name, channel.Peer);
        if (own.IsEmpty) return;
        if (await channel.BeatAsync<IWireMessage>(new RegistersQuery(SharedRegisters.HashOf(own)))
            is LinkResults { Items: [false] })
            await channel.AskAsync<IWireMessage>(new RegistersOffer(own));
    }

    public static LinkResults Compare(LinkNode node, string peer, RegistersQuery query) =>
        new([SharedRegisters.HashOf(SharedRegisters.Of(node.View.State, node.Name, peer)) == query.Hash]);

    public static async Task<LinkResults> AdoptAsync(LinkNode node, string peer, RegistersOffer offer)
    {
        await node.AskAsync<ChangeState>(
            node.Gossiper, new ChangeState(state => SharedRegisters.Adopt(state, node.Name, peer, offer.Registers)));
        return new([]);
    }
}
