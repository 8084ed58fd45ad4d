using Dynamo.Core.Membership;

namespace Dynamo.Actors.Membership;

/// <summary>Asks the gossiper to merge a link state. It echoes the message after it has published the new view.</summary>
internal sealed record LinksChanged(LinkState Links);
