using Akka.Actor;
using Akka.Configuration;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Proxy;
using Dynamo.Client.Startup;
using Dynamo.Client.Telemetry;
using Dynamo.Client.Timing;
using Dynamo.Client.Turns;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client;

/// <summary>
/// A client of a cluster: sends each request straight to a replica of its key, and to the next one on failure. Thread-safe; one per process is
/// enough, and concurrent requests share messages.
/// </summary>
/// <remarks>
/// Requests that are answered together complete one after the other on a pool thread. If a continuation blocks or
/// computes for a millisecond or two, other threads take over. For synchronous callers, see <see cref="BlockingCalls"/>.
/// </remarks>
/// <example><code>
/// await using var dynamo = await DynamoClient.ConnectAsync("127.0.0.1:7100");
/// var cart = await dynamo.GetAsync("cart:1");
/// await dynamo.PutAsync("cart:1", "apple"u8.ToArray(), cart.Context);
/// </code></example>
public sealed partial class DynamoClient : IDynamoClient, IAsyncDisposable, IDisposable
{
    /// <summary>The longest allowed timeout of a request.</summary>
    public static readonly TimeSpan LongestTimeout = TimeSpan.FromHours(1);

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);
    private readonly DynamoClientOptions _options;
    private readonly ActorSystem _system;
    private readonly bool _ownsSystem;

    // After the constructor, it changes only under its own lock, and not once the client is disposed.
    private readonly List<IActorRef> _actors = [];
    private readonly Dictionary<SiteConnection, Props> _proxyProps = [];
    private readonly CancellationTokenSource _closing = new();
    private readonly Random _random;
    private readonly SiteConnection _firstSite;
    private readonly SiteChoice? _choice;
    private volatile bool _isDisposed;

    private DynamoClient(DynamoClientOptions options, ActorSystem system, bool ownsSystem, Random random)
    {
        // The client outlives the request that creates it, and must not keep that request's AsyncLocal values.
        using var noContext = ExecutionContext.SuppressFlow();
        _options = options;
        _system = system;
        _ownsSystem = ownsSystem;
        _random = random;
        Clock = new(system, _closing.Token);
        Turns = new KeyTurns(Clock);
        _firstSite = StartProxy(options);
        if (options.Failover.Count > 0) _choice = StartFailover();
    }

    /// <summary>Connects to the cluster that one or more nodes belong to.</summary>
    /// <param name="contacts">host:port of some nodes, or a connection string.</param>
    /// <exception cref="FormatException">A contact is not host:port.</exception>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    /// <exception cref="DynamoUnavailableException">No contact answered within the options' timeout.</exception>
    public static Task<DynamoClient> ConnectAsync(params string[] contacts) =>
        ConnectAsync(DynamoClientOptions.Of(contacts));

    /// <inheritdoc cref="ConnectAsync(string[])"/>
    public static async Task<DynamoClient> ConnectAsync(DynamoClientOptions options, CancellationToken cancellation = default)
    {
        var client = Create(options);
        try
        {
            var connected = client._choice?.WhenConnected ?? client._firstSite.WhenConnected;
            var refused = client._firstSite.WhenRefused;
            await Task.WhenAny(connected, refused).WaitAsync(options.Timeout, cancellation).ConfigureAwait(false);
            if (!connected.IsCompleted) throw new DynamoBadRequestException(await refused.ConfigureAwait(false));
            return client;
        }
        catch (TimeoutException)
        {
            await client.DisposeAsync().ConfigureAwait(false);
            throw await DynamoUnavailableException.NoAnswerAsync(options.AllContacts(), options.Timeout, options.Tls)
                .ConfigureAwait(false);
        }
        catch
        {
            await client.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Creates a client that connects in the background. Requests wait for the connection, each no longer than its timeout.</summary>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    public static DynamoClient Create(DynamoClientOptions options) =>
        new(options.Checked(), ClientSystem.Create(options), ownsSystem: true, Random.Shared);

    /// <summary>The configuration that an actor system needs to talk to nodes, for <c>WithFallback</c>.</summary>
    public static Config ActorSystemConfig => ApplicationSystem.Fallback;

    /// <summary>Creates a client in the caller's actor system; its configuration must include <see cref="ActorSystemConfig"/>.</summary>
    /// <param name="system">
    /// The actor system; it keeps running when the client is disposed. Nodes know a client by the system's name, host and port together, so that of two systems
    /// with the same three one gets no answers: give the system a unique name, unless its host and port are unique in the network.
    /// </param>
    /// <param name="options">How to find the cluster. The hostname, TLS and Akka.NET configuration are ignored: the system has its own.</param>
    /// <exception cref="ArgumentException">An option is out of its range, or the system lacks a setting.</exception>
    public static DynamoClient In(ActorSystem system, DynamoClientOptions options) => In(system, options, Random.Shared);

    /// <summary>Creates a client that draws its write ids from a given source, for repeatable simulations.</summary>
    /// <remarks>Never give two clients the same seed: writes of a key with equal ids count as one write.</remarks>
    public static DynamoClient In(ActorSystem system, DynamoClientOptions options, Random random) =>
        new(options.Checked(), ApplicationSystem.Checked(system), ownsSystem: false, random);

    internal TimeSpan Timeout => _options.Timeout;

    internal ILoggerFactory Loggers => _options.Loggers;

    internal ClientClock Clock { get; }

    internal ActorSystem Actors => _system;

    internal bool HasCertificate => _options.Tls is not null;

    /// <summary>The first site's latest directory; null: no node of that site has responded yet.</summary>
    internal ClusterDirectory? KnownDirectory => _firstSite.Directory;

    internal Task PauseAsync(TimeSpan time, CancellationToken cancellation) => Clock.PauseAsync(time, cancellation);

    internal TimeSpan Now => Clock.Now;

    internal long WallMs => _system.Scheduler.Now.ToUnixTimeMilliseconds();

    /// <summary>Reads a key: one value or all siblings, and the context for the next put.</summary>
    /// <param name="key">At least 1 byte; the cluster's limit is 1 KiB by default.</param>
    /// <param name="settings">Overrides of the bucket's options for this request.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public Task<GetResult> GetAsync(DynamoKey key, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        ReadAsync(ResultForm.Get, key, settings, cancellation);

    /// <summary>Writes a value that replaces everything its context has seen; values that it has not seen stay as siblings.</summary>
    /// <param name="key">At least 1 byte; the cluster's limit is 1 KiB by default.</param>
    /// <param name="value">The value, which is copied; the cluster's limit is 1 MiB by default.</param>
    /// <param name="context">The context of a get or an earlier put of the key; <see cref="DynamoContext.None"/>: nothing was seen.</param>
    /// <param name="settings">Overrides of the bucket's options for this request.</param>
    /// <param name="cancellation">Cancels the wait; the write may still take effect.</param>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public Task<PutResult> PutAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        WriteAsync(ResultForm.Put, key, value, isDelete: false, context, settings, cancellation);

    /// <summary>Deletes everything that the context has seen; values that it has not seen stay.</summary>
    /// <param name="key">At least 1 byte.</param>
    /// <param name="context">The context of a get or an earlier put of the key; <see cref="DynamoContext.None"/> has seen nothing, so nothing is deleted.</param>
    /// <param name="settings">Overrides of the bucket's options for this request.</param>
    /// <param name="cancellation">Cancels the wait; the delete may still take effect.</param>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public Task<PutResult> DeleteAsync(
        DynamoKey key, DynamoContext context, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        WriteAsync(ResultForm.Put, key, default, isDelete: true, context, settings, cancellation);

    /// <summary>Writes a value if the key has none: it was never written, or is deleted or expired.</summary>
    /// <remarks>
    /// The store is always writable, so this is no lock: while nodes disagree on which of them are up, two such puts may both be carried out, and become
    /// siblings. <see cref="PutResult.Condition"/> says how the condition was checked; docs/use/compare-and-set.md says what that guarantees.
    /// In a linearizable bucket, at most one of them wins: set <see cref="RequestSettings.RequireLinearizable"/> to
    /// rely on that.
    /// </remarks>
    /// <inheritdoc cref="PutAsync" path="/param"/>
    /// <exception cref="DynamoConditionException">The key has a value.</exception>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public Task<PutResult> PutIfAbsentAsync(DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        WriteAsync(ResultForm.Put, key, value, isDelete: false, DynamoContext.None, settings, cancellation, IfAbsent);

    /// <summary>Writes a value if the context has seen all that the key holds; otherwise it is refused, where <see cref="PutAsync"/> would make a sibling.</summary>
    /// <remarks><inheritdoc cref="PutIfAbsentAsync" path="/remarks"/></remarks>
    /// <inheritdoc cref="PutAsync" path="/param"/>
    /// <exception cref="DynamoConditionException">The key has a write that the context has not seen.</exception>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public Task<PutResult> PutIfUnchangedAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        WriteAsync(WithTtlOf(key), key, value, isDelete: false, context, settings, cancellation, IfUnchanged);

    /// <summary>Deletes a key if the context has seen all that it holds; see <see cref="PutIfUnchangedAsync"/>.</summary>
    /// <inheritdoc cref="DeleteAsync" path="/param"/>
    /// <exception cref="DynamoConditionException">The key has a write that the context has not seen.</exception>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public Task<PutResult> DeleteIfUnchangedAsync(
        DynamoKey key, DynamoContext context, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        WriteAsync(ResultForm.Put, key, default, isDelete: true, context, settings, cancellation, IfUnchanged);

    /// <summary>Updates a value of one of the data types.</summary>
    /// <remarks>Unless the settings name a TTL, an existing value keeps its expiry, or gets the bucket's TTL if that is later.</remarks>
    /// <param name="key">At least 1 byte. A key that holds nothing gets a value of the update's type.</param>
    /// <param name="update">The update.</param>
    /// <param name="settings">Overrides of the bucket's options for this request.</param>
    /// <param name="cancellation">Cancels the wait; the update may still take effect.</param>
    /// <exception cref="DynamoUpdateException">The update does not fit what the key holds.</exception>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public Task<PutResult> ApplyAsync(DynamoKey key, DynamoUpdate update, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        ApplyInOrderAsync(ResultForm.Put, key, NotNull.Of(update).Terms, settings, cancellation);

    /// <summary>Closes the client. Requests in flight fail as unanswered.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_actors)
        {
            if (_isDisposed) return;
            _isDisposed = true;
        }
        await _closing.CancelAsync().ConfigureAwait(false);
        // Queued behind all earlier calls, so that the proxy knows of every call that it must fail.
        if (!_ownsSystem)
        {
            foreach (var actor in _actors) actor.Tell(PoisonPill.Instance, ActorRefs.NoSender);
            return;
        }
        try
        {
            await Task.WhenAll(_actors.Select(actor => actor.GracefulStop(StopTimeout))).ConfigureAwait(false);
        }
        catch (TaskCanceledException)
        {
            // The actor system is terminated regardless.
        }
        await _system.Terminate().ConfigureAwait(false);
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose()
    {
        var closing = DisposeAsync().AsTask();
        // With inline continuations the caller may be on the I/O thread, which the shutdown needs.
        if (!_options.ContinuesInline) closing.GetAwaiter().GetResult();
    }

    /// <summary>Closes a client in the caller's actor system, without leaving the caller's thread.</summary>
    internal void Close()
    {
        _closing.Cancel();
        Dispose();
    }

    private SiteConnection StartProxy(DynamoClientOptions options)
    {
        var inline = options.ContinuesInline ? _system.Dispatchers.Lookup(WireConfig.Dispatcher) : null;
        // A simulation's virtual time allows no real thread.
        var isWatched = inline is null && !options.IsNodeOwned
            && _system.Scheduler is HashedWheelTimerScheduler or Remoting.TicklessScheduler;
        var site = new SiteConnection(_system.Dispatchers.DefaultGlobalDispatcher, inline, isWatched ? Watchdog.Watch : null);
        _proxyProps[site] = ClientProxy.Props(options, new Random(_random.Next()), site);
        _actors.Add(_system.ActorOf(_proxyProps[site]));
        site.Attach(_actors[^1]);
        return site;
    }

    // Akka stops an actor for good if its restart fails, as in a full heap. A watcher could fail for the same reason.
    private void RestartIfTerminated(SiteConnection site)
    {
        if (!site.IsProxyTerminated) return;
        lock (_actors)
        {
            if (_isDisposed || !site.IsProxyTerminated) return;
            try
            {
                _actors.Add(_system.ActorOf(_proxyProps[site]));
                site.Reattach(_actors[^1]);
            }
            catch (InvalidOperationException)
            {
                // The actor system has terminated, so the calls must fail.
                site.Close();
            }
        }
    }

    private Task<T> ReadAsync<T>(
        ResultForm<T> form, DynamoKey key, RequestSettings? settings, CancellationToken cancellation, bool isContextOnly = false)
    {
        var asked = settings ?? RequestSettings.Default;
        try
        {
            var get = new GetRequest(0, Stored(key), asked, 0)
            { WantsMetadata = true, IsContextOnly = isContextOnly, IsQueried = asked.Library.IsQueried, Stale = asked.Stale };
            return AskAsync(form, get, asked, cancellation);
        }
        catch (Exception e)
        {
            return form.Failed(e);
        }
    }

    private Task<T> WriteAsync<T>(
        ResultForm<T> form, DynamoKey key, ReadOnlyMemory<byte> value, bool isDelete, DynamoContext context, RequestSettings? settings, CancellationToken cancellation,
        PutTerms? terms = null) =>
        WriteOwnedAsync(form, key, Owned(value, settings), isDelete, context, settings, cancellation, terms);

    // A request can outlive its call: in a queue of the client or of remoting, or in an embedded node.
    private static ReadOnlyMemory<byte> Owned(ReadOnlyMemory<byte> value, RequestSettings? settings) =>
        settings is { Library.OwnsValue: true } ? value : value.ToArray();

    private Task<T> WriteOwnedAsync<T>(
        ResultForm<T> form, DynamoKey key, ReadOnlyMemory<byte> value, bool isDelete, DynamoContext context,
        RequestSettings? settings, CancellationToken cancellation, PutTerms? terms = null)
    {
        var asked = settings ?? RequestSettings.Default;
        try
        {
            terms = isDelete ? TermsOfDelete(asked, terms) : TermsOfPut(asked, terms);
            var put = new PutRequest(
                0, Stored(key), context.Token, value, isDelete, NextWriteId(), asked, 0, Terms: terms);
            var content = isDelete || terms?.Operation is not null ? null : ContentOf(asked);
            return AskAsync(form, content is null ? put : put with { Content = content }, asked, cancellation);
        }
        catch (Exception e)
        {
            return form.Failed(e);
        }
    }

    private static ContentHeaders? ContentOf(RequestSettings settings) =>
        ContentHeaders.WhyNot(settings.ContentType, settings.ContentEncoding) is { } reason
            ? throw new DynamoBadRequestException(reason)
            : ContentHeaders.Of(settings.ContentType, settings.ContentEncoding);

    internal ulong NextWriteId()
    {
        if (_random == Random.Shared) return (ulong)_random.NextInt64(1, long.MaxValue);
        lock (_random) return (ulong)_random.NextInt64(1, long.MaxValue);
    }

    private Task<T> AskAsync<T>(ResultForm<T> form, ClientRequest request, RequestSettings asked, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        cancellation.ThrowIfCancellationRequested();
        var timeout = TimeoutOf(asked);
        // The nodes know the bucket's narrower rules; but a negative number cannot even be sent.
        if (asked.Validate() is { } bad) throw DynamoBadRequestException.Of(bad);
        if (asked.RequireLinearizable && request.BucketName != "")
            request = request with { RequiresLinearizable = true };
        if (asked.Library.RequiresSiblings && request is PutRequest) request = request with { RequiresSiblings = true };
        var wait = request is PutRequest ? asked.WaitFor : DatacenterWait.None;
        if ((_choice is null || asked.Library.StaysInFirstSite) && wait == DatacenterWait.None)
            return SubmitAsync(asked.Library.InSite ?? _firstSite, form, request, timeout, cancellation);
        return Enum.IsDefined(wait) ? AskAcrossSitesAsync(form, request, wait, timeout, cancellation)
            : throw DynamoBadRequestException.Of(new($"WaitFor is {wait}: must be None, One or All", "wait-for"));
    }

    internal TimeSpan TimeoutOf(RequestSettings asked)
    {
        var timeout = asked.Timeout ?? _options.Timeout;
        if (!IsValid(timeout))
            throw new DynamoBadRequestException(
                $"the timeout is {timeout.TotalSeconds:0.###}s: must be over 0s and at most {LongestTimeout.TotalSeconds}s");
        return timeout;
    }

    private static bool IsValid(TimeSpan timeout) => timeout > TimeSpan.Zero && timeout <= LongestTimeout;

    private Task<T> SubmitAsync<T>(
        SiteConnection site, ResultForm<T> form, ClientRequest request, TimeSpan timeout, CancellationToken cancellation)
    {
        RestartIfTerminated(site);
        var measured = MeasuredRequest.Begin(request);
        var call = new Call<T>(measured?.Marked(request) ?? request, form, _options, timeout, Now, cancellation);
        // Once submitted, the call may have been sent, so only the stopping proxy can say how it ends.
        if (_isDisposed) call.EndAtOnce(new ObjectDisposedException(nameof(DynamoClient)));
        else site.Submit(call);
        var result = cancellation.CanBeCanceled ? call.Result.WaitAsync(cancellation) : call.Result;
        return measured?.EndAsync(result, call, site) ?? result;
    }

    internal static StorageKey Stored(DynamoKey key) => key.ToStorageKey();
}
