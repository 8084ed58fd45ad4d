using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;
using Dynamo.Core.Errors;

namespace Dynamo.Client.Tests;

/// <summary>Repeatable updates on a real node, behind a client that loses puts or their responses.</summary>
public sealed class UpdateOnceTests : IClassFixture<OneNode>, IAsyncLifetime
{
    private const string Bucket = "wallets";
    private const int Remembers = 3;
    private static readonly OperationLogMember<Wallet> Log = new(w => w.Log, (w, log) => w with { Log = log }, Remembers);

    private readonly OneNode _node;
    private readonly string _key = $"{Guid.NewGuid()}";
    private readonly IDynamoClient _lossy = DispatchProxy.Create<IDynamoClient, LossyClient>();

    public UpdateOnceTests(OneNode node)
    {
        _node = node;
        Faults.Inner = node.Client;
    }

    private LossyClient Faults => (LossyClient)_lossy;

    private DynamoBucket<Wallet> Wallets => _node.Client.Bucket(Bucket, DynamoCodec.Document<Wallet>());

    private DynamoBucket<Wallet> LossyWallets => _lossy.Bucket(Bucket, DynamoCodec.Document<Wallet>());

    public Task InitializeAsync() =>
        _node.Admin.SetLinearizableAsync(_node.Address, Bucket, isLinearizable: true, TimeSpan.FromSeconds(30));

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task An_operation_is_applied_or_recognised_or_refused_and_its_log_is_plain_json()
    {
        Assert.Equal(OperationStatus.Applied, await BookAsync(Wallets, "a", 10));
        Assert.Equal(OperationStatus.Applied, await BookAsync(Wallets, "b", -10));
        Assert.Equal(OperationStatus.AlreadyApplied, await BookAsync(Wallets, "b", -10));
        Assert.Equal(OperationStatus.Refused, await BookAsync(Wallets, "c", -1));
        await BookOthersAsync(2);

        var stored = await _node.Client.GetAsync(new(_key, Bucket));
        Assert.Matches(
            """^\{"cents":2,"log":\{"id":"[0-9a-f]{16}","count":4,"latest":\["b","other-0","other-1"]}}$""",
            Encoding.UTF8.GetString(stored.Values[0].Span));
    }

    [Theory]
    [InlineData(true, Remembers - 1, OperationStatus.AlreadyApplied)]
    [InlineData(false, 0, OperationStatus.Applied)]
    [InlineData(false, Remembers, OperationStatus.Applied)]
    public async Task A_put_without_a_response_counts_once(bool isStored, int others, OperationStatus status)
    {
        await BookAsync(Wallets, "credit", 10);
        Faults.LoseNextPut(isStored, () => BookOthersAsync(others));

        Assert.Equal(status, await BookAsync(LossyWallets, "debit", -7));

        Assert.Equal(3 + others, await CentsAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_put_that_lands_after_the_next_get_is_not_reported_as_refused(bool exists)
    {
        if (exists) await BookAsync(Wallets, "credit", 0);
        Func<Task>? late = null;
        var tests = 0;
        Faults.Puts.Enqueue(put =>
        {
            late = put;
            throw LossyClient.NoResponse();
        });
        Faults.Puts.Enqueue(async put =>
        {
            await late!();
            return await put();
        });

        var outcome = await LossyWallets.UpdateOnceAsync(_key, "once", Log, _ => ++tests == 1, _ => new Wallet(5));

        Assert.Equal((OperationStatus.AlreadyApplied, 1), (outcome.Status, tests));
        Assert.Equal(5, await CentsAsync());
    }

    [Fact]
    public async Task The_condition_is_tested_again_once_another_write_has_ruled_the_lost_put_out()
    {
        await BookAsync(Wallets, "credit", 10);
        Faults.LoseNextPut(isStored: false, () => BookAsync(Wallets, "rival", -8));

        Assert.Equal(OperationStatus.Refused, await BookAsync(LossyWallets, "debit", -7));
    }

    [Theory]
    [InlineData("forget", "4 operations have passed since, and the log remembers only 3")]
    [InlineData("overwrite", "the value has no operation log")]
    [InlineData("delete", "the key has no value")]
    [InlineData("create again", "the value has another operation log")]
    [InlineData("roll back", "the value has another operation log")]
    public async Task An_outcome_that_the_log_cannot_show_is_not_guessed(string meanwhile, string reason)
    {
        await BookAsync(Wallets, "credit", 10);
        var early = (await Wallets.GetAsync(_key)).Value!;
        await BookAsync(Wallets, "bonus", 1);
        Faults.LoseNextPut(isStored: true, async () =>
        {
            if (meanwhile == "overwrite") await Wallets.OverwriteAsync(_key, new Wallet(50));
            if (meanwhile == "roll back") await Wallets.OverwriteAsync(_key, early);
            if (meanwhile is "delete" or "create again") await Wallets.RemoveAsync(_key);
            if (meanwhile is "forget" or "create again") await BookOthersAsync(Remembers);
        });

        var error = await Assert.ThrowsAsync<DynamoOutcomeUnknownException>(() => BookAsync(LossyWallets, "debit", -7));

        Assert.Equal((true, FailureCodes.OutcomeUnknown), (error.MayHaveTakenEffect, error.Code));
        Assert.Contains($"operation debit on the key {_key} is unknown: {reason}", error.Message);
    }

    [Theory]
    [InlineData(true, 60)]
    [InlineData(false, 0)]
    public async Task A_missing_key_proves_nothing_with_a_new_tombstone_or_after_the_grace(bool isDeleted, int graceSeconds)
    {
        var log = new OperationLogMember<Wallet>(Log.Access.Get, Log.Access.Set, Remembers)
        {
            TombstoneGrace = TimeSpan.FromSeconds(graceSeconds),
        };
        Faults.LoseNextPut(isStored: isDeleted, () => Wallets.RemoveAsync(_key));

        var error = await Assert.ThrowsAsync<DynamoOutcomeUnknownException>(
            () => LossyWallets.UpdateOnceAsync(_key, "credit", log, _ => true, _ => new Wallet(5)));

        Assert.True(error.MayHaveTakenEffect);
        Assert.False((await Wallets.GetAsync(_key)).IsFound);
    }

    [Fact]
    public async Task A_failure_without_effect_does_not_hide_an_earlier_doubt()
    {
        Faults.Puts.Enqueue(_ => throw new DynamoOverloadedException("busy"));
        var refused = await Assert.ThrowsAsync<DynamoOverloadedException>(
            () => LossyWallets.UpdateOnceAsync(_key, "a", Log, _ => true, _ => new Wallet(5), retryFor: TimeSpan.Zero));
        Faults.Puts.Enqueue(_ => throw new DynamoOverloadedException("busy"));
        Faults.LoseNextPut(isStored: false, () => Task.CompletedTask);
        Faults.Puts.Enqueue(_ => throw new DynamoBadRequestException("forbidden"));

        var unknown = await Assert.ThrowsAsync<DynamoUnavailableException>(() => BookAsync(LossyWallets, "a", 5));

        Assert.False(refused.MayHaveTakenEffect);
        Assert.True(unknown.MayHaveTakenEffect);
        Assert.EndsWith("is unknown. The last request failed: forbidden", unknown.Message);
    }

    [Fact]
    public async Task An_item_keeps_its_expiry_also_through_a_repeated_put()
    {
        var items = LossyWallets.Collection(_key);
        await items.PutIfAbsentAsync("eur", new Wallet(10), new(Ttl: TimeSpan.FromHours(1)));
        Faults.LoseNextPut(isStored: false, () => Task.CompletedTask);

        await items.UpdateOnceAsync("eur", "debit", Log, _ => true, wallet => new Wallet(wallet!.Cents - 1));

        var stored = await _node.Client.GetAsync(new DynamoKey(_key, Bucket) { Sort = "eur" });
        Assert.InRange(stored.Metadata[0].Ttl!.Value, TimeSpan.FromMinutes(50), TimeSpan.FromHours(1));
        Assert.Equal(9, (await items.GetAsync("eur")).Value!.Cents);
    }

    [Theory]
    [InlineData(true, Remembers - 1, false)]
    [InlineData(true, Remembers, true)]
    [InlineData(false, Remembers, true)]
    public async Task A_call_that_lost_a_race_does_not_apply_an_id_that_was_forgotten_meanwhile(bool exists, int others, bool isUnknown)
    {
        if (exists) await BookAsync(Wallets, "open", 0);
        Faults.Puts.Enqueue(async put =>
        {
            await BookAsync(Wallets, "credit", 10);
            await BookOthersAsync(others);
            return await put();
        });

        var error = await Record.ExceptionAsync(() => BookAsync(LossyWallets, "credit", 10));

        Assert.Equal(isUnknown ? typeof(DynamoOutcomeUnknownException) : null, error?.GetType());
        Assert.Equal(10 + others, await CentsAsync());
    }

    [Fact]
    public async Task No_try_follows_a_lost_race_once_the_time_is_over()
    {
        Faults.Puts.Enqueue(_ => throw new DynamoConditionException("the key has changed", default));

        var error = await Assert.ThrowsAsync<DynamoOverloadedException>(
            () => LossyWallets.UpdateOnceAsync(_key, "a", Log, _ => true, _ => new Wallet(5), retryFor: TimeSpan.Zero));

        Assert.False(error.MayHaveTakenEffect);
        Assert.False((await Wallets.GetAsync(_key)).IsFound);
    }

    [Fact]
    public async Task A_ttl_is_refused_unless_the_call_says_whether_to_keep_the_expiry()
    {
        await Wallets.PutIfAbsentAsync(_key, new Wallet(10), new(Ttl: TimeSpan.FromHours(1)));

        await Assert.ThrowsAsync<ArgumentException>(() => TtlAfterAsync("a", keepsTtl: null));
        Assert.NotNull(await TtlAfterAsync("b", keepsTtl: true));
        Assert.Null(await TtlAfterAsync("c", keepsTtl: false));

        async Task<TimeSpan?> TtlAfterAsync(string id, bool? keepsTtl)
        {
            await Wallets.UpdateOnceAsync(_key, id, Log, _ => true, w => w!, settings: new(Ttl: TimeSpan.Zero), keepsTtl: keepsTtl);
            return (await _node.Client.GetAsync(new(_key, Bucket))).Metadata[0].Ttl;
        }
    }

    [Fact]
    public async Task An_ordinary_bucket_and_a_log_that_would_not_be_stored_are_refused()
    {
        var ordinary = _node.Client.Bucket("ordinary", DynamoCodec.Document<Wallet>());
        var forgetful = _node.Client.Bucket(Bucket, DynamoCodec.Document<Forgetful>());
        var ignored = new OperationLogMember<Forgetful>(f => f.Log, (f, log) => f with { Log = log }, Remembers);

        var error = await Assert.ThrowsAsync<DynamoBadRequestException>(() => BookAsync(ordinary, "a", 1));
        await Assert.ThrowsAsync<NotSupportedException>(
            () => forgetful.UpdateOnceAsync(_key, "a", ignored, _ => true, _ => new Forgetful(1)));

        Assert.Equal(FailureCodes.NotLinearizable, error.Code);
        Assert.False((await Wallets.GetAsync(_key)).IsFound);
    }

    [Fact]
    public void The_document_codec_keeps_the_log()
    {
        var wallet = new Wallet(1, new OperationLog("id", 7, ["a", "b"]));
        var codec = DynamoCodec.Document<Wallet>();

        Assert.Equivalent(wallet, codec.Decode(codec.Encode(wallet)), strict: true);
    }

    // The change drops the log, as one that makes a new document does.
    private async Task<OperationStatus> BookAsync(DynamoBucket<Wallet> wallets, string id, long cents) =>
        (await wallets.UpdateOnceAsync(
            _key, id, Log, wallet => (wallet?.Cents ?? 0) + cents >= 0, wallet => new Wallet((wallet?.Cents ?? 0) + cents)))
        .Status;

    private async Task BookOthersAsync(int count)
    {
        for (var i = 0; i < count; i++) await BookAsync(Wallets, $"other-{i}", 1);
    }

    private async Task<long> CentsAsync() => (await Wallets.GetAsync(_key)).Value!.Cents;

    private sealed record Wallet(long Cents, OperationLog? Log = null);

    private sealed record Forgetful(long Cents)
    {
        [JsonIgnore]
        public OperationLog? Log { get; init; }
    }
}
