using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

internal static class InitCodec
{
    public static void Write(ByteWriter to, InitRequest m)
    {
        to.Bool(m.FromCopies);
        to.Bool(m.AcceptsAbsent);
    }

    public static void Write(ByteWriter to, InitDone m)
    {
        to.Text(m.Cluster);
        to.Count(m.Id);
        to.Bool(m.IsNew);
    }

    public static void Write(ByteWriter to, InitRefused m)
    {
        to.Text(m.Reason);
        to.Bool(m.MayPass);
        to.Bool(m.Leader is not null);
        if (m.Leader is { } leader) GossipCodec.Write(to, leader);
    }

    public static InitRefused ReadRefused(ref ByteReader from) =>
        new(from.Text(), from.Bool(), from.Bool() ? GossipCodec.ReadAddress(ref from) : null);

    public static void Write(ByteWriter to, CandidateReport m)
    {
        var (member, store, founders, holdsLevel, id, copy) = m.Candidate;
        GossipCodec.Write(to, m.Syn);
        StateCodec.Write(to, member);
        to.Fixed64(store.Value);
        to.Nodes(founders);
        to.Bool(holdsLevel);
        to.Optional(id, static (optional, value) => optional.Count(value));
        to.Bool(copy is not null);
        if (copy is null) return;
        StateCodec.Write(to, copy);
        SectionCodec.WriteTrailer(to, copy);
    }

    public static CandidateReport ReadReport(ref ByteReader from) => new(
        GossipCodec.ReadSyn(ref from),
        new Candidate(
            StateCodec.ReadMember(ref from), new StoreId(from.Fixed64()), from.Nodes(), from.Bool(),
            from.Optional(static (ref optional) => optional.Count()),
            from.Bool() ? SectionCodec.ReadTrailerInto(StateCodec.ReadState(ref from), ref from) : null));
}
