using System.Reflection;
using Akka.Persistence;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Journals;

/// <summary>A persistent actor whose state is the list of its events. It tells the checker all that it learns.</summary>
internal sealed class Entity(Incarnation life, Random random) : UntypedPersistentActor
{
    public const int ValueBytes = 1024;
    public const string Step = "step";
    private const int SnapshotBytesPerEvent = 16;

    private readonly JournalHistory _history = life.History;
    private readonly JournalHistory.Recovered _recovered =
        life.IsRestored ? life.History.BeginRestoredRecovery() : life.History.BeginRecovery(life.LoadsSnapshot);

    private readonly List<int> _events = [];
    private int _inSnapshot;
    private long _lastSent;

    public override string PersistenceId => _history.Id;

    public override Recovery Recovery => life.LoadsSnapshot ? Recovery.Default : new(SnapshotSelectionCriteria.None);

    // Akka draws the GUID unseeded. It is stored with each event, and backups order their work by hashes of the content.
    protected override void PreStart() => typeof(Eventsourced)
        .GetField("_writerGuid", BindingFlags.Instance | BindingFlags.NonPublic)!.SetValue(this, random.GetHexString(32));

    protected override void OnRecover(object message)
    {
        switch (message)
        {
            case SnapshotOffer { Snapshot: byte[] state }:
                _events.AddRange(state.Chunk(SnapshotBytesPerEvent).Select(NameOf));
                _inSnapshot = _events.Count;
                break;
            case byte[] stored:
                _events.Add(NameOf(stored));
                _history.Require(_history.NumberOf(_events[^1]) == LastSequenceNr, () => "renumbers an event");
                break;
            case RecoveryCompleted:
                _recovered(_events[.._inSnapshot], _events[_inSnapshot..], LastSequenceNr);
                (_lastSent, life.HasRecovered) = (LastSequenceNr, true);
                break;
        }
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case Step when _lastSent == LastSequenceNr:
                TakeStep();
                break;
            case SaveSnapshotSuccess { Metadata.SequenceNr: var number }:
                var last = _events.Select(_history.NumberOf).Last(n => n <= number);
                _history.SnapshotSaved(last);
                DeleteSnapshots(new(number - 1));
                if (!life.IsCompacting && random.Next(3) > 0) break;
                var to = life.IsCompacting ? last : random.NextInt64(last + 1);
                _history.Deleting(to);
                DeleteMessages(to);
                break;
            case DeleteMessagesSuccess deleted:
                _history.Deleted(deleted.ToSequenceNr);
                break;
        }
    }

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) =>
        _history.Rejected(NameOf((byte[])@event));

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => life.Fail(cause);

    protected override void OnRecoveryFailure(Exception reason, object? message = null) => life.Fail(reason);

    protected override void PostStop() => life.HasStopped = true;

    private static int NameOf(byte[] stored) => BitConverter.ToInt32(stored);

    private static byte[] Padded(int name, int bytes) => [.. BitConverter.GetBytes(name), .. new byte[bytes - 4]];

    private void TakeStep()
    {
        switch (life.IsCompacting && random.Next(3) == 0 ? 0 : random.Next(16))
        {
            case 0 when _events.Count > 0:
                SaveSnapshot(_events.SelectMany(name => Padded(name, SnapshotBytesPerEvent)).ToArray());
                break;
            case 1:
                var tooLarge = Next(1, ValueBytes);
                _history.Rejected(NameOf(tooLarge[0]));
                PersistAll(tooLarge, Apply);
                break;
            case < 5:
                for (var i = random.Next(2, 5); i > 0; i--) PersistAllAsync(Next(random.Next(1, 3)), Apply);
                break;
            case var kind:
                PersistAll(Next(kind == 5 ? 20 : random.Next(1, 4)), Apply);
                break;
        }
    }

    private byte[][] Next(int count, int bytes = 4)
    {
        var names = _history.Send(_lastSent + 1, count);
        _lastSent += count;
        return [.. names.Select(name => Padded(name, bytes))];
    }

    private void Apply(byte[] stored)
    {
        _events.Add(NameOf(stored));
        life.HasPersisted = true;
        _history.Acknowledged(_events[^1]);
    }
}
