using System.Reflection;
using System.Text;
using System.Text.Json.Nodes;
using Dynamo.Client;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>Each acts as if the client broke one rule of a ledger.</summary>
public enum LedgerMutation
{
    None,
    LinesAskedFirst,
    LedgerPutsUnconditional,
    FoundLinesSuffice,
    LineWritesWeak,
    LineReadsWeak,
    PendingLinesUnread,
    LinesExpire,
    ClosingDeletes,
    CollectionsShared,
}

/// <summary>
/// Runs the client's ledger against the weakest store that keeps the promises: a register for each document, and three
/// replicas without any repair for the lines. A random scheduler delays, fails and abandons each step of each request.
/// </summary>
public class LedgerModel : DispatchProxy
{
    private const int Calls = 40;

    private readonly List<TaskCompletionSource> _steps = [];
    private readonly Dictionary<DynamoKey, (byte[] Value, int Version)> _documents = [];
    private readonly Dictionary<DynamoKey, byte[]>[] _replicas = [[], [], []];
    private readonly AsyncLocal<Caller> _caller = new();
    private Random _random = null!;
    private LedgerMutation _mutation;
    private bool _hasFaults = true;
    private int _writes;

    /// <summary>Needs a thread without a synchronization context, on which every continuation runs inline.</summary>
    public static IReadOnlyList<Violation> Run(int seed, LedgerMutation mutation)
    {
        var client = Create<IDynamoClient, LedgerModel>();
        var model = (LedgerModel)client;
        (model._random, model._mutation) = (new(seed), mutation);
        // A retry would pause in real time. The users repeat the ids instead.
        var users = new LedgerUsers(new(), wallets: seed % 4 == 0 ? 3 : 1, retryFor: TimeSpan.Zero, seed);
        List<Task> calls = [];
        while (calls.Count < Calls || model._steps.Count > 0)
        {
            model._caller.Value = new();
            var starts = calls.Count < Calls && (model._steps.Count == 0 || model._random.Next(12) == 0);
            if (starts) calls.Add(users.CallAsync(client, closes: true));
            else model.TakeStep();
        }
        Assert.Null(calls.Find(call => call.IsFaulted)?.Exception);
        model._hasFaults = false;
        return users.CheckAsync(client).GetAwaiter().GetResult();
    }

    protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => (targetMethod!.Name, args) switch
    {
        (nameof(IDynamoClient.GetAsync), [DynamoKey { Bucket: LedgerUsers.Bucket } key, var settings, _]) =>
            GetDocumentAsync(key, (RequestSettings?)settings),
        (nameof(IDynamoClient.GetAsync), [DynamoKey key, RequestSettings settings, _]) => GetLineAsync(Stored(key), settings),
        (nameof(IDynamoClient.PutAsync), [DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings settings, _]) =>
            PutLineAsync(Stored(key), value.ToArray(), context, settings),
        (nameof(IDynamoClient.PutIfUnchangedAsync), [DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, ..]) =>
            PutDocumentAsync(key, value.ToArray(), context),
        (nameof(IDynamoClient.QueryAsync), [DynamoQuery query, RequestSettings settings, _]) =>
            QueryAsync(Stored(query.Collection), settings),
        _ => throw new NotSupportedException(targetMethod.Name),
    };

    private static DynamoContext ContextOf(int version) => version == 0 ? DynamoContext.None : new(BitConverter.GetBytes(version));

    private static GetResult Got(byte[]? value, int version) => new(value is null ? [] : [value], ContextOf(version), Answered: 1);

    private DynamoKey Stored(DynamoKey line) =>
        _mutation == LedgerMutation.CollectionsShared ? new("shared", line.Bucket) { Sort = line.Sort } : line;

    // The latest steps go first most of the time, so that some calls stand still while others run to their end.
    private void TakeStep()
    {
        var index = _random.Next(6) == 0 ? _random.Next(_steps.Count) : _steps.Count - 1;
        var step = _steps[index];
        _steps.RemoveAt(index);
        var fate = _random.Next(100);
        if (fate > 2) step.SetResult();
        else if (fate > 0) step.SetException(new DynamoUnavailableException("no response") { MayHaveTakenEffect = true });
    }

    private Task StepAsync()
    {
        if (!_hasFaults) return Task.CompletedTask;
        var step = new TaskCompletionSource();
        _steps.Insert(_random.Next(8) == 0 ? 0 : _steps.Count, step);
        return step.Task;
    }

    private Dictionary<DynamoKey, byte[]>[] QuorumOf(RequestSettings settings, LedgerMutation weakening)
    {
        var replicas = _replicas.ToArray();
        _random.Shuffle(replicas);
        return replicas[..(settings.IsMajority && _mutation != weakening ? 2 : 1)];
    }

    private async Task<GetResult> GetDocumentAsync(DynamoKey key, RequestSettings? settings)
    {
        _caller.Value!.LinesBefore = [.. _replicas.SelectMany(replica => replica.Keys)];
        await StepAsync();
        var (value, version) = _documents.GetValueOrDefault(key);
        await StepAsync();
        // An update's get is fresh, and an audit's get of the wallet has no settings.
        if (_mutation == LedgerMutation.PendingLinesUnread && value is not null && settings is { AllowStale: null })
        {
            var document = JsonNode.Parse(value)!;
            document["log"]!["pending"] = new JsonArray();
            value = Encoding.UTF8.GetBytes(document.ToJsonString());
        }
        return Got(value, version);
    }

    private async Task<PutResult> PutDocumentAsync(DynamoKey key, byte[] value, DynamoContext context)
    {
        await StepAsync();
        var present = ContextOf(_documents.GetValueOrDefault(key).Version);
        if (context != present && _mutation != LedgerMutation.LedgerPutsUnconditional)
            throw new DynamoConditionException("changed", present);
        var version = ++_writes;
        _documents[key] = (value, version);
        if (_mutation == LedgerMutation.ClosingDeletes && JsonNode.Parse(value)!["log"]!["closed"] is not null) _documents.Remove(key);
        await StepAsync();
        return new(ContextOf(version), W: 2, []);
    }

    private async Task<GetResult> GetLineAsync(DynamoKey key, RequestSettings settings)
    {
        await StepAsync();
        var value = QuorumOf(settings, LedgerMutation.LineReadsWeak).Select(replica => replica.GetValueOrDefault(key))
            .FirstOrDefault(line => line is not null);
        if (_mutation == LedgerMutation.LinesAskedFirst && !_caller.Value!.LinesBefore.Contains(key)) value = null;
        await StepAsync();
        return Got(value, value is null ? 0 : 1);
    }

    private async Task<PutResult> PutLineAsync(DynamoKey key, byte[] value, DynamoContext context, RequestSettings settings)
    {
        var receipt = new PutResult(ContextOf(1), W: 2, []);
        if (_mutation == LedgerMutation.FoundLinesSuffice && !context.IsNone) return receipt;
        foreach (var replica in QuorumOf(settings, LedgerMutation.LineWritesWeak))
        {
            await StepAsync();
            replica[key] = value;
        }
        await StepAsync();
        var mayExpire = settings.Ttl != TimeSpan.Zero || _mutation == LedgerMutation.LinesExpire;
        if (mayExpire && _random.Next(10) == 0) Array.ForEach(_replicas, replica => replica.Remove(key));
        return receipt;
    }

    private async IAsyncEnumerable<DynamoItem> QueryAsync(DynamoKey collection, RequestSettings settings)
    {
        await StepAsync();
        var lines = QuorumOf(settings, LedgerMutation.LineReadsWeak).SelectMany(replica => replica).DistinctBy(line => line.Key)
            .Where(line => line.Key with { Sort = null } == collection)
            .OrderBy(line => line.Key.Sort.ToString(), StringComparer.Ordinal).ToArray();
        await StepAsync();
        foreach (var (key, value) in lines) yield return new(key, Got(value, version: 1));
    }

    /// <summary>The lines that existed before one call asked for the document.</summary>
    private sealed class Caller
    {
        public HashSet<DynamoKey> LinesBefore { get; set; } = [];
    }
}
