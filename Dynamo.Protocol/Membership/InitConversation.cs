using Dynamo.Core.Identity;
using Dynamo.Core.Membership;

namespace Dynamo.Protocol;

/// <summary>To a gossiper. The response is <see cref="InitDone"/> or <see cref="InitRefused"/>.</summary>
/// <param name="AcceptsAbsent">Members of the copies may be missing.</param>
internal sealed record InitRequest(bool FromCopies, bool AcceptsAbsent) : IWireMessage;

/// <param name="IsNew">False: the node had this cluster already.</param>
internal sealed record InitDone(string Cluster, long Id, bool IsNew) : IWireMessage;

/// <param name="MayPass">The request may succeed if it is sent again.</param>
/// <param name="Leader">The node to send it to instead.</param>
internal sealed record InitRefused(string Reason, bool MayPass, NodeAddress? Leader = null) : IWireMessage;

/// <summary>From the node that carries out an <see cref="InitRequest"/>, to the gossipers of the others.</summary>
internal sealed record CandidateQuery : IWireMessage;

/// <param name="Syn">Shows the node's cluster name, secret and settings.</param>
internal sealed record CandidateReport(GossipSyn Syn, Candidate Candidate) : IWireMessage;
