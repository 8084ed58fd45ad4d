using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Persistence;

namespace Accounts;

public sealed class BookingTagger : IWriteEventAdapter
{
    public const string Tag = "booking";

    public string Manifest(object evt) => "";

    public object ToJournal(object evt) => new Tagged(evt, [Tag]);
}

/// <summary>A projection: the balances of all accounts. It is in memory, so each process builds it from the first event.</summary>
public sealed partial class Ledger(ActorSystem system, NodeAddress node, ILogger<Ledger> log) : BackgroundService
{
    public const string JournalBucket = "persistence";

    // A projection in a database saves the offset in the transaction of each event.
    private Offset _offset = Offset.NoOffset();

    public ConcurrentDictionary<string, long> Balances { get; } = [];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            try
            {
                if (_offset is NoOffset) await SetUpAsync(stoppingToken);
                await FollowAsync(stoppingToken);
            }
            catch (DynamoException e) when (e is not DynamoCursorExpiredException)
            {
                Resuming(log, e.Message);
            }
            await Task.Delay(TimeSpan.FromSeconds(1), stoppingToken);
        }
    }

    [LoggerMessage(LogLevel.Warning, "the ledger will resume: {Reason}")]
    private static partial void Resuming(ILogger log, string reason);

    // Elsewhere an operator does this once, with 'dynamo admin init' and 'dynamo admin bucket persistence --feed 24h'.
    private async Task SetUpAsync(CancellationToken stop)
    {
        await using var admin = DynamoAdmin.Open();
        await admin.InitAsync(node, TimeSpan.FromSeconds(10), stop);
        await admin.SetFeedAsync(node, JournalBucket, TimeSpan.FromHours(24), TimeSpan.FromSeconds(10), stop);
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        var queries = system.ReadJournalFor<DynamoReadJournal>(DynamoReadJournal.Identifier);
        var bookings = queries.EventsByTag(BookingTagger.Tag, _offset).RunAsAsyncEnumerable(system.Materializer());
        await foreach (var envelope in bookings.WithCancellation(stop))
        {
            var name = envelope.PersistenceId[Account.IdPrefix.Length..];
            Balances[name] = Balances.GetValueOrDefault(name) + ((Booked)envelope.Event).Amount;
            _offset = envelope.Offset;
        }
    }
}
