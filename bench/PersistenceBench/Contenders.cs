using Akka.Actor;
using Akka.Persistence;
using Dynamo.Client;

namespace PersistenceBench;

internal interface IContender
{
    /// <summary>Appends events to a new stream, one at a time.</summary>
    Task WriteAsync(string id, byte[] value, int count);

    /// <returns>The number of events read.</returns>
    Task<long> ReadAsync(string id);
}

internal sealed class PlainItems(DynamoClient client, string bucket) : IContender
{
    private static readonly RequestSettings Majority = new(R: 2, W: 2, PR: 2, PW: 2);

    public async Task WriteAsync(string id, byte[] value, int count)
    {
        for (var i = 0; i < count; i++)
            await client.PutAsync(new(id, bucket) { Sort = $"{i:D19}" }, value, DynamoContext.None, Majority);
    }

    public async Task<long> ReadAsync(string id)
    {
        var count = 0;
        await foreach (var _ in client.QueryAsync(new(new(id, bucket)), Majority)) count++;
        return count;
    }
}

/// <summary>Each call starts an actor, so its time includes a recovery.</summary>
internal sealed class Actors(ActorSystem system, string plugin) : IContender
{
    public Task WriteAsync(string id, byte[] value, int count) => RunAsync(id, value, count);

    public Task<long> ReadAsync(string id) => RunAsync(id, [], 0);

    private Task<long> RunAsync(string id, byte[] value, int count)
    {
        var done = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        system.ActorOf(Props.Create<Appender>(id, plugin, value, count, done));
        return done.Task;
    }

    private sealed class Appender : ReceivePersistentActor
    {
        private readonly TaskCompletionSource<long> _done;

        public Appender(string id, string plugin, byte[] value, int count, TaskCompletionSource<long> done)
        {
            (PersistenceId, _done) = (id, done);
            JournalPluginId = $"akka.persistence.journal.{plugin}";
            SnapshotPluginId = $"akka.persistence.snapshot-store.{plugin}";
            var replayed = 0;
            Recover<byte[]>(_ => replayed++);
            Recover<RecoveryCompleted>(_ => Next());

            void Next()
            {
                if (LastSequenceNr < count) Persist(value, _ => Next());
                else if (done.TrySetResult(replayed)) Context.Stop(Self);
            }
        }

        public override string PersistenceId { get; }

        protected override void PostStop() => _done.TrySetException(new IOException($"{PersistenceId} has failed"));
    }
}
