using System.Reflection;
using System.Text;
using Dynamo.Client.Typed;
using Dynamo.Core.Buckets;
using Dynamo.Core.Errors;

namespace Dynamo.Client.Tests;

/// <summary>A document with a ledger on a real node, behind a client that loses puts or their responses.</summary>
public sealed class LedgerTests : IClassFixture<OneNode>, IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private static readonly OperationLogMember<Wallet> PlainLog = new(w => w.Log, (w, log) => w with { Log = log }, remembers: 100);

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

    private DynamoCollection<long> Lines => _client.Bucket("lines", DynamoCodec.Document<long>()).Collection(_key);

    private DynamoLedger<Wallet, long> Ledger => LedgerIn(Lines);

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
            $$$"""{"cents":3,"log":{"ledger":"lines/{{{_key}}}","count":2,"pending":[{"id":"b","line":"LTc="}]}}""", await JsonAsync());
        Assert.Equal((1, null), await Lines.GetAsync("b") is var line ? (line.Siblings, line.Ttl) : default);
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
        for (var i = 0; i < 12; i++)
        {
            await Wallets.UpdateOnceAsync(_key, $"old-{i}", PlainLog, _ => true, w => new Wallet((w?.Cents ?? 0) + 1));
            if (i != 3) await Lines.OverwriteAsync($"old-{i}", 1);
        }

        await BookAsync("a", 1);
        await BookAsync("b", 1);

        Assert.EndsWith("""former":["old-3"]}}""", await JsonAsync(), StringComparison.Ordinal);
        Assert.Null((await Lines.GetAsync("old-0")).Ttl);
        Assert.Equal(OperationStatus.AlreadyApplied, await BookAsync("old-0", 1));
        var lineless = await Ledger.UpdateOnceAsync("old-3", _ => true, w => (w!, 1), _ => false);
        Assert.Equal((OperationStatus.AlreadyApplied, false), (lineless.Status, lineless.HasLine));
    }

    [Fact]
    public async Task A_call_without_the_ledger_or_with_another_is_refused_and_so_is_a_document_that_expires()
    {
        await BookAsync("a", 1);
        await BookAsync("b", 1);
        var other = LedgerIn(_client.Bucket("lines", DynamoCodec.Document<long>()).Collection("other"));

        await RefusedAsync($"has its ledger in lines/{_key}", Wallets.UpdateOnceAsync(_key, "a", PlainLog, _ => true, w => w!));
        await RefusedAsync($"has its ledger in lines/{_key}", other.UpdateOnceAsync("a", _ => true, w => (w!, 1), _ => true));
        var sharing = Wallets.Ledger($"{_key}-twin", Lines, w => w.Log, (w, log) => w with { Log = log });
        await RefusedAsync("a collection of its own", sharing.UpdateOnceAsync("c", _ => true, _ => (new Wallet(1), 1), _ => true));
        await Wallets.UpdateAsync(_key, wallet => wallet!, new(Ttl: TimeSpan.FromHours(1)));
        await RefusedAsync("expires", BookAsync("c", 1));

        static async Task RefusedAsync(string reason, Task call) =>
            Assert.Contains(reason, (await Assert.ThrowsAsync<DynamoBadRequestException>(() => call)).Message, StringComparison.Ordinal);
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

    private DynamoLedger<Wallet, long> LedgerIn(DynamoCollection<long> lines) =>
        Wallets.Ledger(_key, lines, w => w.Log, (w, log) => w with { Log = log });

    private async Task<OperationStatus> BookAsync(string id, long cents) => (await Ledger.UpdateOnceAsync(
        id, w => (w?.Cents ?? 0) + cents >= 0, w => (new Wallet((w?.Cents ?? 0) + cents), cents), line => line == cents)).Status;

    private async Task<List<string>> IdsAsync(Func<DynamoQuery, DynamoQuery>? select = null) =>
        await Ledger.ReadAsync(select).Select(line => line.Id).ToListAsync();

    private async Task<string> JsonAsync() => Encoding.UTF8.GetString((await _node.Client.GetAsync(new(_key, "wallets"))).Values[0].Span);

    private sealed record Wallet(long Cents, OperationLog? Log = null);
}
