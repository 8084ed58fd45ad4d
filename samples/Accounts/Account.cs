using Akka.Actor;
using Akka.Persistence;

namespace Accounts;

/// <summary>A deposit, or a withdrawal if the amount is negative. The reference makes a retry harmless.</summary>
public sealed record Book(string Reference, int Amount);

public sealed record GetBalance;

public sealed record Balance(long Amount, bool IsRefused = false);

public sealed record Booked(string Reference, int Amount);

public sealed record AccountState(long Balance, string[] RecentReferences)
{
    public AccountState After(Booked booked) =>
        new(Balance + booked.Amount, [.. RecentReferences.TakeLast(999), booked.Reference]);
}

public sealed class Account : ReceivePersistentActor
{
    public const string IdPrefix = "account-";

    private AccountState _state = new(0, []);

    public Account(string name)
    {
        PersistenceId = IdPrefix + name;
        Recover<SnapshotOffer>(offer => _state = (AccountState)offer.Snapshot);
        Recover<Booked>(booked => _state = _state.After(booked));

        Command<GetBalance>(_ => Sender.Tell(new Balance(_state.Balance)));
        Command<Book>(book =>
        {
            if (_state.RecentReferences.Contains(book.Reference)) Sender.Tell(new Balance(_state.Balance));
            else if (_state.Balance + book.Amount < 0) Sender.Tell(new Balance(_state.Balance, IsRefused: true));
            else Persist(new Booked(book.Reference, book.Amount), OnBooked);
        });
        Command<SaveSnapshotSuccess>(saved => DeleteSnapshots(new(saved.Metadata.SequenceNr - 1)));
        Command<DeleteSnapshotsSuccess>(_ => { });
    }

    public override string PersistenceId { get; }

    private void OnBooked(Booked booked)
    {
        _state = _state.After(booked);
        Sender.Tell(new Balance(_state.Balance));
        if (LastSequenceNr % 100 == 0) SaveSnapshot(_state);
    }
}
