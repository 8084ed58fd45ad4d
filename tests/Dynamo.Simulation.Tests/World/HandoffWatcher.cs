using Akka.Actor;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Storage;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.World;

/// <summary>
/// Takes the place of the sender of a quorum read that reaches a replica during its handoff, and records any response that a
/// coordinator could count. The serializer cannot tell such reads from those of anti-entropy, and sees no local ones.
/// </summary>
internal sealed class HandoffWatcher(SimProcess process, IActorRefProvider provider, IActorRef asker) : MinimalActorRef
{
    public override ActorPath Path => asker.Path;

    public override IActorRefProvider Provider => provider;

    /// <returns>The message for the actor's mailbox; null: a mutation has sent it elsewhere.</returns>
    public static Envelope? Watch(SimProcess process, ActorCell cell, Envelope envelope)
    {
        if (envelope.Message is not (ReadBatch or PageBatch or ProofBatch
                or KeysRequest { AllowsStale: false } or ItemsRequest { AllowsStale: false })
            || !CurrentMode.Of(cell.System).Value.IsHandingOff
            || cell.Self.Path.Name != NameOf(NodePaths.Replica)) return envelope;
        var watcher = new HandoffWatcher(process, ((ExtendedActorSystem)cell.System).Provider, envelope.Sender);
        if (process.World.Mutation != WireMutation.StoppingNodesVote) return new Envelope(envelope.Message, watcher);
        cell.Parent.GetChild([NameOf(NodePaths.Reader)]).Tell(envelope.Message, watcher);
        return null;

        string NameOf(string actor) => NodePaths.NameOf(actor, new NodeId(process.Name));
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        var world = process.World;
        world.Tally.Judges(Rule.StoppingNodesAbstain);
        if (Counts(message))
        {
            world.VotesInHandoffs.Add(new(Rule.StoppingNodesAbstain,
                $"at {world.Now.TotalSeconds:0.000} s, {process.Name} refuses writes, but responds with {message.GetType().Name}"));
        }
        asker.Tell(message, sender);
    }

    private static bool Counts(object response) => response switch
    {
        ReadAnswers reads => reads.Answers.Any(answer => !answer.IsFailed),
        ProofVerdicts proofs => proofs.Verdicts.Contains(ProofVerdict.Equal),
        OwnPages own => own.Pages.Any(page => page != OwnPage.Refused),
        _ => response is IReplicaPage,
    };
}
