using System.Reflection;
using System.Text;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;
using Dynamo.Cluster.Tests;
using Dynamo.Core.Buckets;
using Dynamo.Core.Errors;

namespace Dynamo.Client.Tests;

/// <summary>A document with a ledger on a real node, behind a client that loses puts or their responses.</summary>
public sealed class LedgerTests : IClassFixture<OneNode>, IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly OneNode _node;
    private readonly string _key = $"{Guid.NewGuid()}";
    private readonly IDynamoClient _client = DispatchProxy.Create<IDynamoClient, LossyClient>();

    public LedgerTests(OneNode node)
    {
        _node = node;
        Faults.Inner = node.Client;
    }

    private LossyClient Faults => (LossyClient)_client;

    private DynamoBucket<Wallet> Wallets => _client.Bucket("wallets", DynamoCodec.Document<Wallet>());

    private DynamoBucket<long> LinesBucket => _client.Bucket("lines", DynamoCodec.Document<long>());

    private DynamoCollection<long> Lines => LinesBucket.Collection($"wallets/{_key}");

    private DynamoLedger<Wallet, long> Ledger => LedgerIn(LinesBucket);

    public async Task InitializeAsync()
    {
        await _node.Admin.SetLinearizableAsync(_node.Address, "wallets", isLinearizable: true, Limit);
        await _node.Admin.SetBucketAsync(_node.Address, "lines", new(new(1, 1, 1), ConflictMode.Siblings, 20, TtlMs: 60_000), Limit);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task The_log_keeps_only_the_last_line_and_a_repetition_gets_its_own()
    {
        await BookAsync("a", 10);
        await BookAsync("b", -7);

        var again = await Ledger.UpdateOnceAsync("a", _ => throw new InvalidOperationException(), _ => default, line => line == 10);

        Assert.Equal((OperationStatus.AlreadyApplied, 10, 3), (again.Status, again.Line, again.Current.Value!.Cents));
        Assert.Equal(OperationStatus.Refused, await BookAsync("c", -4));
        Assert.Equal(
            $$$"""{"cents":3,"log":{"ledger":"lines/wallets/{{{_key}}}","count":2,"pending":[{"id":"b","line":"LTc="}]}}""",
            await JsonAsync());
        Assert.Equal((1, null), await Lines.GetAsync("b") is var line ? (line.Siblings, line.Ttl) : default);
    }

    [Fact]
    public async Task A_check_finds_a_document_that_is_ahead_of_its_lines_or_behind_them()
    {
        Assert.True((await Ledger.CheckAsync()).Agrees);
        await BookAsync("a", 1);
        var early = Encoding.UTF8.GetBytes(await JsonAsync());
        await BookAsync("b", 1);
        await BookAsync("c", 1);
        await Lines.RemoveAsync("c");
        Assert.Equal((true, 3), await Ledger.CheckAsync() is var pending ? (pending.Agrees, pending.Lines) : default);

        await Lines.RemoveAsync("a");
        Assert.Equal("3 operations, 2 lines", $"{await Ledger.CheckAsync()}");
        await _node.Client.OverwriteAsync(new(_key, "wallets"), early);
        Assert.Equal("1 operations, 2 lines", $"{await Ledger.CheckAsync()}");
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public async Task Another_request_with_a_used_id_is_an_error(string id)
    {
        await BookAsync("a", 1);
        await BookAsync("b", 1);

        var error = await Assert.ThrowsAsync<DynamoBadRequestException>(() => BookAsync(id, 2));

        Assert.Equal((FailureCodes.OperationMismatch, false), (error.Code, error.MayHaveTakenEffect));
        await Assert.ThrowsAsync<InvalidOperationException>(() => Ledger.UpdateOnceAsync("c", _ => true, w => (w!, 5), _ => false));
        Assert.Equal(["a", "b"], await IdsAsync());
    }

    [Theory]
    [InlineData(true, OperationStatus.AlreadyApplied)]
    [InlineData(false, OperationStatus.Applied)]
    public async Task A_put_without_a_response_counts_once_however_many_operations_follow(bool isStored, OperationStatus status)
    {
        Faults.LoseNextPut(isStored, async () =>
        {
            for (var i = 0; i < 5; i++) await BookAsync($"other-{i}", 1);
        });

        Assert.Equal(status, await BookAsync("credit", 10));

        Assert.Equal(15, (await Wallets.GetAsync(_key)).Value!.Cents);
    }

    [Fact]
    public async Task A_put_that_lands_after_the_next_get_is_not_reported_as_refused()
    {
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

        var outcome = await Ledger.UpdateOnceAsync("once", _ => ++tests == 1, _ => (new Wallet(5), 5), _ => true);

        Assert.Equal((OperationStatus.AlreadyApplied, 1), (outcome.Status, tests));
    }

    [Fact]
    public async Task The_failed_write_of_a_line_puts_no_refused_put_in_doubt()
    {
        await BookAsync("a", 1);
        var tests = 0;
        Faults.Puts.Enqueue(_ =>
        {
            Faults.FailedPlainPuts = 1;
            throw new DynamoOverloadedException("busy");
        });

        var outcome = await Ledger.UpdateOnceAsync("b", _ => ++tests <= 2, wallet => (wallet!, 0), _ => true);

        Assert.Equal((OperationStatus.Refused, 3), (outcome.Status, tests));
    }

    [Fact]
    public async Task A_read_merges_a_pending_line_in_and_the_next_call_must_write_it()
    {
        await BookAsync("a", 1);
        await BookAsync("c", 1);
        await Ledger.UpdateOnceAsync("b", _ => (Faults.FailedPlainPuts = 100) > 0, w => (w!, 0), _ => true);

        Assert.Equal(["a", "b", "c"], await IdsAsync());
        Assert.Equal(["c", "b"], await IdsAsync(all => all with { Descending = true, Limit = 2 }));
        Assert.Equal(["c"], await IdsAsync(all => all with { Above = "b" }));
        Assert.False((await Lines.GetAsync("b")).IsFound);
        await Assert.ThrowsAsync<DynamoUnavailableException>(
            () => Ledger.UpdateOnceAsync("d", _ => true, w => (w!, 0), _ => true, TimeSpan.Zero));

        Faults.FailedPlainPuts = 0;
        Assert.Equal(OperationStatus.Refused, await BookAsync("d", -100));
        Assert.True((await Lines.GetAsync("b")).IsFound);
    }

    [Fact]
    public async Task A_closed_document_has_its_lines_written_and_refuses_new_operations()
    {
        await Ledger.UpdateOnceAsync("a", _ => (Faults.FailedPlainPuts = 100) > 0, _ => (new Wallet(5), 5), _ => true);
        Faults.FailedPlainPuts = 0;

        Assert.False(await Ledger.CloseAsync(wallet => wallet!.Cents == 0, new Wallet(0)));
        Assert.True(await Ledger.CloseAsync(_ => true, new Wallet(0)));

        Assert.True(await Ledger.CloseAsync(_ => false, new Wallet(0)));
        Assert.Equal(OperationStatus.AlreadyApplied, await BookAsync("a", 5));
        Assert.Equal(OperationStatus.Refused, await BookAsync("b", 5));
        Assert.EndsWith("""count":1,"pending":[],"closed":true}}""", await JsonAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_ids_of_a_log_without_a_ledger_stay_until_their_lines_exist()
    {
        string[] ids = [.. Enumerable.Range(0, 12).Select(i => $"old-{i}")];
        await Wallets.OverwriteAsync(_key, new Wallet(12, new OperationLog("5c1f0e9a7b3d2c48", ids.Length, ids)));
        foreach (var id in ids.Except(["old-3"])) await Lines.OverwriteAsync(id, 1);

        await BookAsync("a", 1);
        await BookAsync("b", 1);

        Assert.EndsWith("""former":["old-3"]}}""", await JsonAsync(), StringComparison.Ordinal);
        Assert.Null((await Lines.GetAsync("old-0")).Ttl);
        Assert.Equal(OperationStatus.AlreadyApplied, await BookAsync("old-0", 1));
        var lineless = await Ledger.UpdateOnceAsync("old-3", _ => true, w => (w!, 1), _ => false);
        Assert.Equal((OperationStatus.AlreadyApplied, false), (lineless.Status, lineless.HasLine));
    }

    [Fact]
    public async Task Lines_in_another_bucket_are_refused_and_so_is_a_document_that_expires()
    {
        await BookAsync("a", 1);
        await BookAsync("b", 1);
        var other = LedgerIn(_client.Bucket("line", DynamoCodec.Document<long>()));

        await RefusedAsync($"has its ledger in lines/wallets/{_key}", other.UpdateOnceAsync("a", _ => true, w => (w!, 1), _ => true));
        await RefusedAsync($"has its ledger in lines/wallets/{_key}", other.ReadAsync().AnyAsync().AsTask());
        await Wallets.UpdateAsync(_key, wallet => wallet!, new(Ttl: TimeSpan.FromHours(1)));
        await RefusedAsync("expires", BookAsync("c", 1));
    }

    [Fact]
    public async Task Documents_with_similar_names_have_their_own_lines()
    {
        await _node.Admin.SetLinearizableAsync(_node.Address, "points", isLinearizable: true, Limit);
        DynamoLedger<Wallet, long>[] ledgers =
        [
            Ledger,
            _client.Bucket("points", DynamoCodec.Document<Wallet>()).Ledger(_key, LinesBucket, GetLog, SetLog),
            Wallets.Ledger($"{_key}/eur", LinesBucket, GetLog, SetLog),
            Wallets.Collection(_key).Ledger("eur", LinesBucket, GetLog, SetLog),
        ];

        foreach (var ledger in ledgers)
        {
            var debit = await ledger.UpdateOnceAsync("order-7", _ => true, _ => (new Wallet(-250), -250), _ => true);
            Assert.Equal((OperationStatus.Applied, -250), (debit.Status, debit.Current.Value!.Cents));
        }
    }

    [Theory]
    [InlineData("wallets", "u17", null, "lines/wallets/u17")]
    [InlineData("wallets", "ö:1", "657572", "lines/wallets/ö:1/eur")]
    [InlineData("a/b", "c/%2F", null, "lines/a%2Fb/c%2F%252F")]
    [InlineData("wallets", "u17", "41FF", "lines/wallets/u17/%41%FF")]
    public void A_new_ledger_is_named_after_its_document(string bucket, string key, string? sortInHex, string name)
    {
        var document = new DynamoKey(key, bucket);
        if (sortInHex is not null) document = document with { Sort = new DynamoSortKey(Convert.FromHexString(sortInHex)) };

        Assert.Equal(name, LedgerName.Of("lines", document));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_document_that_has_lost_its_log_is_refused_until_its_lines_are_erased(bool isDeleted)
    {
        await BookAsync("bonus", 500);
        if (isDeleted) await Wallets.RemoveAsync(_key);
        else await Wallets.OverwriteAsync(_key, new Wallet(0));

        await RefusedAsync("has no operation log", BookAsync("bonus", 500));
        await RefusedAsync("has no operation log", IdsAsync());
        await RefusedAsync("has no operation log", Ledger.CloseAsync(_ => true, new Wallet(0)));

        await Lines.DeleteItemsAsync();
        Assert.Equal(OperationStatus.Applied, await BookAsync("bonus", 500));
    }

    [Fact]
    public async Task Only_a_new_ledger_refuses_a_linearizable_bucket_for_its_lines()
    {
        await Waiting.UntilAsync(() => Task.FromResult(_node.Client.IsLinearizable("wallets")), Limit);
        var ledger = LedgerIn(_node.Client.Bucket("wallets", DynamoCodec.Document<long>()));

        await RefusedAsync("which is linearizable", CreditAsync());

        Assert.False((await Wallets.GetAsync(_key)).IsFound);
        await Wallets.OverwriteAsync(_key, new Wallet(0, new OperationLog(new LedgerLog($"wallets/{_key}", 0, [], [], false))));
        Assert.Equal(OperationStatus.Applied, (await CreditAsync()).Status);
        Assert.True((await _node.Client.GetAsync(new DynamoKey(_key, "wallets") { Sort = "a" })).IsFound);

        Task<LedgerOutcome<Wallet, long>> CreditAsync() => ledger.UpdateOnceAsync("a", _ => true, _ => (new Wallet(1), 1), _ => true);
    }

    [Fact]
    public async Task The_condition_is_tested_again_once_another_write_has_ruled_the_lost_put_out()
    {
        await BookAsync("credit", 10);
        Faults.LoseNextPut(isStored: false, () => BookAsync("rival", -8));

        Assert.Equal(OperationStatus.Refused, await BookAsync("debit", -7));
    }

    [Fact]
    public async Task A_failure_without_effect_does_not_hide_an_earlier_doubt()
    {
        Faults.Puts.Enqueue(_ => throw new DynamoOverloadedException("busy"));
        Faults.LoseNextPut(isStored: false, () => Task.CompletedTask);
        Faults.Puts.Enqueue(_ => throw new DynamoBadRequestException("forbidden"));

        var unknown = await Assert.ThrowsAsync<DynamoUnavailableException>(() => BookAsync("a", 5));

        Assert.True(unknown.MayHaveTakenEffect);
        Assert.EndsWith("is unknown. The last request failed: forbidden", unknown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_try_follows_a_lost_race_once_the_time_is_over()
    {
        Faults.Puts.Enqueue(_ => throw new DynamoConditionException("the key has changed", default));

        var error = await Assert.ThrowsAsync<DynamoOverloadedException>(
            () => Ledger.UpdateOnceAsync("a", _ => true, _ => (new Wallet(5), 5), _ => true, retryFor: TimeSpan.Zero));

        Assert.False(error.MayHaveTakenEffect);
        Assert.False((await Wallets.GetAsync(_key)).IsFound);
    }

    [Fact]
    public async Task An_ordinary_bucket_and_a_log_that_would_not_be_stored_are_refused()
    {
        var ordinary = _client.Bucket("ordinary", DynamoCodec.Document<Wallet>()).Ledger(_key, LinesBucket, GetLog, SetLog);
        var forgetful = _client.Bucket("wallets", DynamoCodec.Document<Forgetful>())
            .Ledger(_key, LinesBucket, f => f.Log, (f, log) => f with { Log = log });

        var error = await Assert.ThrowsAsync<DynamoBadRequestException>(
            () => ordinary.UpdateOnceAsync("a", _ => true, _ => (new Wallet(1), 1), _ => true));
        await Assert.ThrowsAsync<NotSupportedException>(
            () => forgetful.UpdateOnceAsync("a", _ => true, _ => (new Forgetful(1), 1), _ => true));

        Assert.Equal(FailureCodes.NotLinearizable, error.Code);
        Assert.False((await Wallets.GetAsync(_key)).IsFound);
    }

    // As the upgrade step to 0.16.0 shows it.
    [Fact]
    public async Task A_document_that_expires_can_keep_its_ids_in_a_member_beside_its_old_log()
    {
        var quotas = _client.Bucket("wallets", DynamoCodec.Document<Quota>()).RequireLinearizable();
        await quotas.PutIfAbsentAsync(_key, new Quota(1, Log: new("5c1f0e9a7b3d2c48", 1, ["old"])), new(Ttl: TimeSpan.FromHours(1)));

        Assert.Equal((false, true, false), (await UseAsync("old"), await UseAsync("new"), await UseAsync("new")));

        var stored = await quotas.GetAsync(_key);
        Assert.Equal(2, stored.Value!.Used);
        Assert.InRange(stored.Ttl!.Value, TimeSpan.FromMinutes(50), TimeSpan.FromMinutes(61));

        async Task<bool> UseAsync(string id) => (await quotas.UpdateIfAsync(
            _key,
            quota => quota?.Ids?.Contains(id) != true && quota?.Log?.Latest.Contains(id) != true,
            quota => new Quota((quota?.Used ?? 0) + 1, [.. quota?.Ids ?? [], id], quota?.Log),
            new(Ttl: TimeSpan.FromDays(1)), keepsTtl: true)).IsWritten;
    }

    [Fact]
    public async Task A_typed_get_and_an_update_show_the_remaining_ttl()
    {
        var hour = TimeSpan.FromHours(1);
        Assert.Equal(hour, (await Wallets.UpdateAsync(_key, _ => new Wallet(1), new(Ttl: hour))).Ttl);
        Assert.InRange((await Wallets.UpdateAsync(_key, wallet => wallet!)).Ttl!.Value, hour - Limit, hour);
        Assert.InRange((await Wallets.GetAsync(_key)).Ttl!.Value, hour - Limit, hour + TimeSpan.FromSeconds(1));
        Assert.Null((await Wallets.UpdateAsync(_key, wallet => wallet!, new(Ttl: TimeSpan.Zero))).Ttl);
        Assert.Null((await Wallets.GetAsync(_key)).Ttl);
    }

    private static OperationLog? GetLog(Wallet wallet) => wallet.Log;

    private static Wallet SetLog(Wallet wallet, OperationLog log) => wallet with { Log = log };

    private static async Task RefusedAsync(string reason, Task call) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<DynamoBadRequestException>(() => call)).Message, StringComparison.Ordinal);

    private DynamoLedger<Wallet, long> LedgerIn(DynamoBucket<long> lines) => Wallets.Ledger(_key, lines, GetLog, SetLog);

    private async Task<OperationStatus> BookAsync(string id, long cents) => (await Ledger.UpdateOnceAsync(
        id, w => (w?.Cents ?? 0) + cents >= 0, w => (new Wallet((w?.Cents ?? 0) + cents), cents), line => line == cents)).Status;

    private async Task<List<string>> IdsAsync(Func<DynamoQuery, DynamoQuery>? select = null) =>
        await Ledger.ReadAsync(select).Select(line => line.Id).ToListAsync();

    private async Task<string> JsonAsync() => Encoding.UTF8.GetString((await _node.Client.GetAsync(new(_key, "wallets"))).Values[0].Span);

    private sealed record Wallet(long Cents, OperationLog? Log = null);

    private sealed record Quota(int Used, string[]? Ids = null, OperationLog? Log = null);

    private sealed record Forgetful(long Cents)
    {
        [JsonIgnore]
        public OperationLog? Log { get; init; }
    }
}
