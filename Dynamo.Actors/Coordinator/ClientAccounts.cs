using System.Collections.Concurrent;
using Akka.Actor;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Counts the waiting gets and the reserved bytes of each client over all coordinators of a node. A client has an account
/// while any <see cref="ClientMemory"/> has a lane for it. Thread-safe.
/// </summary>
internal sealed class ClientAccounts
{
    private readonly ConcurrentDictionary<IActorRef, Account> _accounts = new(ReferenceEqualityComparer.Instance);
    private readonly Lock _gate = new();

    public bool Has(IActorRef client) => _accounts.ContainsKey(client);

    /// <summary>Call <see cref="Close"/> once for each call.</summary>
    public Account Open(IActorRef client)
    {
        lock (_gate)
        {
            var account = _accounts.GetOrAdd(client, _ => new Account());
            account.Lanes++;
            return account;
        }
    }

    public void Close(IActorRef client)
    {
        lock (_gate)
        {
            if (--_accounts[client].Lanes == 0) _accounts.TryRemove(client, out _);
        }
    }

    internal sealed class Account
    {
        private long _bytes;
        private int _waiting;

        /// <summary>Only <see cref="ClientAccounts"/> uses it, under its lock.</summary>
        public int Lanes { get; set; }

        /// <summary>Moving average of the client's replies. A lost update only delays it.</summary>
        public int MeanBytes { get; set; }

        /// <summary>Reserved for the client's gets in flight.</summary>
        public long Bytes => Volatile.Read(ref _bytes);

        public int Waiting => Volatile.Read(ref _waiting);

        public void AddBytes(long bytes) => Interlocked.Add(ref _bytes, bytes);

        public void AddWaiting(int gets) => Interlocked.Add(ref _waiting, gets);
    }
}
