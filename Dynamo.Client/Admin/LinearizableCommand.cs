using Dynamo.Core.Commands;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>
/// Turns a bucket's option linearizable on or off. Each step starts from the state that every member has saved, so the same
/// command resumes an interrupted one (docs/decisions/linearizable.md).
/// </summary>
internal sealed class LinearizableCommand(
    NodeQuestions nodes, NodeAddress contact, string bucket, bool isOn, TimeSpan timeout, CancellationToken cancellation)
{
    // A switch takes three steps, unless other commands interfere.
    private const int MaxSteps = 12;
    private static readonly TimeSpan MovePoll = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxMoveTime = TimeSpan.FromMinutes(1);

    private readonly BucketPatcher _patcher = new(nodes, contact, timeout, cancellation);

    private Linearizability Target => isOn ? Linearizability.On : Linearizability.Off;

    private Linearizability Origin => isOn ? Linearizability.Off : Linearizability.On;

    private Linearizability Turning => isOn ? Linearizability.TurningOn : Linearizability.TurningOff;

    private string Flag => $"--linearizable {(isOn ? "on" : "off")}";

    /// <param name="others">
    /// The command's other options. They are set once the bucket has proved empty, so a refused switch changes nothing.
    /// </param>
    public Task<ChangedBucket> RunAsync(BucketPatch others) => CommandSteps.RunAsync(async steps =>
    {
        var here = await nodes.FormedDirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
        await ValidateAsync(here, others).ConfigureAwait(false);
        if (await RepeatAsync(here, others).ConfigureAwait(false) is { } repeated) return repeated;
        if (isOn) return await TurnOnAsync(here, others, steps).ConfigureAwait(false);
        here = await SwitchAsync(beforeFinish: _ => Task.CompletedTask).ConfigureAwait(false);
        steps.Done($"bucket {bucket} {Flag}");
        return await PatchAsync(others, steps).ConfigureAwait(false) ?? new ChangedBucket(here, bucket, []);
    });

    /// <summary>Changes nothing, so a bucket in use never refuses a write for a mistaken command.</summary>
    /// <exception cref="DynamoBadRequestException">The switch would be refused.</exception>
    public async Task ValidateAsync(ClusterDirectory here, BucketPatch others)
    {
        if (LinearizableSwitch.WhyNotOffered(here.State, bucket) is { } reason) throw new DynamoBadRequestException(reason);
        var options = others.Over(here.State.OptionsOf(bucket, here.Defaults));
        if (isOn && LinearizableSwitch.WhyNotWith(others, options, here.ClusterName) is { } contradiction)
            throw new DynamoBadRequestException(contradiction);
        if (!isOn && options.WhyNot(bucket) is { } invalid) throw new DynamoBadRequestException(invalid);
        if (here.State.LinearizabilityOf(bucket) != Origin) return;
        if (here.Unreachable.Concat(here.State.UnmetOwners).Where(node => !here.State.IsGone(node)).ToArray() is [_, ..] down)
            throw Unreached(down);
        await RequireEmptyAsync(here).ConfigureAwait(false);
    }

    /// <summary>
    /// If the option has its value already, only the reachable members confirm that, as for any other option.
    /// </summary>
    /// <returns>Null: the option must be switched.</returns>
    private async Task<ChangedBucket?> RepeatAsync(ClusterDirectory here, BucketPatch others)
    {
        if (!IsSwitched(here)) return null;
        var spread = new StateSpread(nodes, contact, timeout, cancellation);
        here = await spread.UntilAsync(Agree, timeout).ConfigureAwait(false);
        if (!IsSwitched(here)) return null;
        if (isOn) here = await AfterMoveAsync(here).ConfigureAwait(false);
        if (!others.IsEmpty) return await _patcher.RunAsync(others, change: null).ConfigureAwait(false);
        var saved = await spread.SaveAsync(here, SavedChange.OfBucket(here.State, bucket, setsSites: false))
            .ConfigureAwait(false);
        return new ChangedBucket(here, bucket, [.. spread.Unreached.Union(saved.Skipped)]);
    }

    private async Task<ChangedBucket> TurnOnAsync(ClusterDirectory here, BucketPatch others, CommandSteps steps)
    {
        var isPatched = false;
        var patch = PatchFor(here);
        if (!patch.IsEmpty) await _patcher.ValidateAsync(here, patch).ConfigureAwait(false);
        here = await SwitchAsync(beforeFinish: PatchOnceAsync).ConfigureAwait(false);
        steps.Done($"bucket {bucket} {Flag}");
        // Another command may have finished the switch.
        await PatchOnceAsync(here).ConfigureAwait(false);
        return new ChangedBucket(await AfterMoveAsync(here).ConfigureAwait(false), bucket, []);

        BucketPatch PatchFor(ClusterDirectory current) => WithSite(current, WithQuorums(current, others));

        async Task PatchOnceAsync(ClusterDirectory current)
        {
            if (isPatched) return;
            var changed = await PatchAsync(PatchFor(current), steps).ConfigureAwait(false);
            here = changed?.Directory ?? here;
            isPatched = true;
        }
    }

    // An explicit off is recorded, so that a restore does not turn the option on.
    private bool IsSwitched(ClusterDirectory here) => here.State.LinearizabilityOf(bucket) == Target
        && !LinearizableSwitch.IsUnset(LinearizableSwitch.RegisterOf(here.State, bucket));

    // A new N may not fit the bucket's former quorums.
    private BucketPatch WithQuorums(ClusterDirectory here, BucketPatch others)
    {
        var options = others.Over(here.State.OptionsOf(bucket, here.Defaults));
        return others.SetsFields ? others.With(LinearizableSwitch.Pinned(options)) : others;
    }

    // The link actor first asks the other sites whether they hold records of the bucket.
    private BucketPatch WithSite(ClusterDirectory here, BucketPatch others) =>
        here.State.Links.PeersOf(here.ClusterName, bucket).Any() ? others with { Sites = [here.ClusterName] } : others;

    private async Task<ChangedBucket?> PatchAsync(BucketPatch patch, CommandSteps steps)
    {
        if (patch.IsEmpty) return null;
        var changed = await _patcher.RunAsync(patch, change: null).ConfigureAwait(false);
        steps.Done($"{patch}");
        return isOn && changed.Unreached.Count > 0 ? throw Unreached(changed.Unreached) : changed;
    }

    /// <param name="beforeFinish">
    /// Runs while the bucket is empty and refuses writes. If it fails, the switch goes back.
    /// </param>
    private async Task<ClusterDirectory> SwitchAsync(Func<ClusterDirectory, Task> beforeFinish)
    {
        for (var step = 0; step < MaxSteps; step++)
        {
            var here = await SavedByAllAsync().ConfigureAwait(false);
            if (IsSwitched(here)) return here;
            var current = here.State.LinearizabilityOf(bucket);
            if (current == Turning) await FinishAsync(here, beforeFinish).ConfigureAwait(false);
            else await OrderAsync(here, current == Origin ? Turning : Target).ConfigureAwait(false);
        }
        throw new DynamoUnavailableException($"other commands keep switching linearizable of bucket {bucket}: try again")
        {
            MayHaveTakenEffect = true,
        };
    }

    private async Task FinishAsync(ClusterDirectory here, Func<ClusterDirectory, Task> beforeFinish)
    {
        try
        {
            // The first pass waits for the writes that were in flight. In the second one, a delivered hint is in its store.
            await RequireEmptyAsync(here).ConfigureAwait(false);
            await RequireEmptyAsync(here).ConfigureAwait(false);
            await beforeFinish(here).ConfigureAwait(false);
        }
        catch (DynamoException)
        {
            await GoBackAsync(here).ConfigureAwait(false);
            throw;
        }
        await OrderAsync(here, Target).ConfigureAwait(false);
    }

    private async Task GoBackAsync(ClusterDirectory here)
    {
        await OrderAsync(here, Origin).ConfigureAwait(false);
        await new StateSpread(nodes, contact, timeout, cancellation).UntilAsync(Agree, timeout).ConfigureAwait(false);
    }

    private async Task<ClusterDirectory> SavedByAllAsync()
    {
        var spread = new StateSpread(nodes, contact, timeout, cancellation);
        var here = await spread.UntilAsync(Agree, timeout).ConfigureAwait(false);
        var saved = await spread.SaveAsync(here, SavedChange.OfBucket(here.State, bucket, setsSites: false))
            .ConfigureAwait(false);
        NodeId[] unreached = [.. spread.Unreached.Union(saved.Skipped)];
        if (unreached.Length == 0) return here;
        var current = here.State.LinearizabilityOf(bucket);
        if (current == Turning) await GoBackAsync(here).ConfigureAwait(false);
        throw Unreached(unreached, mayHaveTakenEffect: current == Target);
    }

    private async Task RequireEmptyAsync(ClusterDirectory here)
    {
        var held = await BucketKeys.FindAnyAsync(nodes, here.State, bucket, timeout, cancellation)
            .ConfigureAwait(false);
        if (held is var (node, key)) throw NotEmpty(node, key);
    }

    // Replicas abstain while N changes, which takes an empty bucket a few rounds of gossip.
    private async Task<ClusterDirectory> AfterMoveAsync(ClusterDirectory here)
    {
        if (here.State.OpenMoveOf(bucket) is null) return here;
        for (var deadline = nodes.Now + MaxMoveTime; here.State.OpenMoveOf(bucket) is not null;)
        {
            if (nodes.Now >= deadline)
                throw new DynamoUnavailableException(
                    "the bucket serves once its change of N has ended: see 'dynamo admin status'");
            await nodes.Pause(MovePoll, cancellation).ConfigureAwait(false);
            here = await nodes.DirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
        }
        return await new StateSpread(nodes, contact, timeout, cancellation)
            .UntilAsync((state, _) => state.OpenMoveOf(bucket) is null, timeout).ConfigureAwait(false);
    }

    private async Task OrderAsync(ClusterDirectory here, Linearizability next)
    {
        try
        {
            var order = new SwitchLinearizable(bucket, next, VersionIn(here));
            await nodes.AskGossiperAsync<Acknowledged>(contact, order, timeout, cancellation).ConfigureAwait(false);
        }
        catch (DynamoUnavailableException e)
        {
            var advice = $"bucket {bucket} may refuse writes until the command is run again";
            throw new DynamoUnavailableException($"{e.Message}; {advice}")
            {
                MayHaveTakenEffect = true,
                IsTimeout = e.IsTimeout,
            };
        }
    }

    private long VersionIn(ClusterDirectory here) => LinearizableSwitch.RegisterOf(here.State, bucket).Version;

    private bool Agree(ClusterState one, ClusterState other) =>
        LinearizableSwitch.RegisterOf(one, bucket) == LinearizableSwitch.RegisterOf(other, bucket);

    private DynamoBadRequestException NotEmpty(NodeId node, StorageKey key) => new(
        $"{Flag} needs an empty bucket, and node {node} holds the key {DynamoKey.Of(key)}: "
        + "export the bucket, and import it into a new one");

    private DynamoUnavailableException Unreached(IEnumerable<NodeId> members, bool mayHaveTakenEffect = false) =>
        new($"{Flag} needs every member, and has not reached {NodeNames.Some([.. members])}: run it again once all are up")
        {
            MayHaveTakenEffect = mayHaveTakenEffect,
        };
}
