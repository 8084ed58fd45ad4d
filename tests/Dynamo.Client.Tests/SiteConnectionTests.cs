using Akka.TestKit.Xunit2;
using Dynamo.Client.Proxy;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

public sealed class SiteConnectionTests : TestKit
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);
    private readonly SiteConnection _completions;

    public SiteConnectionTests()
    {
        _completions = new SiteConnection(Sys.Dispatchers.DefaultGlobalDispatcher);
        _completions.Attach(TestActor);
    }

    [Fact]
    public void Calls_that_come_together_wake_the_proxy_once()
    {
        var calls = new[] { New(), New() };
        foreach (var call in calls) _completions.Submit(call);
        ExpectMsg<CallsSubmitted>(Limit);
        Assert.Equal(calls, _completions.TakeSubmitted());
        // Only now does the next call send a message again.
        _completions.Submit(New());
        ExpectMsg<CallsSubmitted>(Limit);
        ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void Calls_made_as_others_end_come_together()
    {
        var (first, second) = (New(), New());
        var next = new[] { New(), New() };
        _ = first.Result.ContinueWith(_ => _completions.Submit(next[0]), TaskContinuationOptions.ExecuteSynchronously);
        _ = second.Result.ContinueWith(_ => _completions.Submit(next[1]), TaskContinuationOptions.ExecuteSynchronously);
        End(first);
        End(second);
        _completions.Flush();
        ExpectMsg<CallsSubmitted>(Limit);
        Assert.Equal(next, _completions.TakeSubmitted());
        ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public async Task A_caller_that_blocks_on_a_later_reply_does_not_hold_it_up()
    {
        var (first, second) = (New(), New());
        var waited = first.Result.ContinueWith(_ => second.Result.Wait(Limit), TaskContinuationOptions.ExecuteSynchronously);
        End(first);
        End(second);
        _completions.Flush();
        // The proxy calls this for as long as a reply is waiting.
        AwaitCondition(
            () =>
            {
                _completions.Unblock();
                return second.Result.IsCompleted;
            },
            Limit, Given.Often);
        Assert.True(await waited.WaitAsync(Limit));
    }

    [Fact]
    public async Task A_blocked_callers_call_is_not_lost()
    {
        var (ended, made, next) = (New(), New(), New());
        using var isMade = new ManualResetEventSlim();
        using var release = new ManualResetEventSlim();
        var blocked = ended.Result.ContinueWith(
            _ =>
            {
                _completions.Submit(made);
                isMade.Set();
                release.Wait(Limit);
                _completions.Submit(next);
            },
            TaskContinuationOptions.ExecuteSynchronously);
        End(ended);
        _completions.Flush();
        // Before that, it would replace the crew, and the call would be announced at once.
        Assert.True(isMade.Wait(Limit));
        Assert.True(_completions.Unblock());
        Assert.Equal([made], _completions.TakeSubmitted());
        ExpectNoMsg(TimeSpan.Zero);
        // Its calls from now on are announced at once.
        release.Set();
        ExpectMsg<CallsSubmitted>(Limit);
        Assert.Equal([next], _completions.TakeSubmitted());
        await blocked.WaitAsync(Limit);
    }

    [Fact]
    public void A_caller_that_blocks_forever_does_not_hold_up_the_others()
    {
        var (first, second, third) = (New(), New(), New());
        using var release = new ManualResetEventSlim();
        _ = first.Result.ContinueWith(_ => release.Wait(Limit), TaskContinuationOptions.ExecuteSynchronously);
        End(first);
        End(second);
        _completions.Flush();
        AwaitCondition(() => first.Result.IsCompleted, Limit, Given.Often);
        _completions.Unblock();
        AwaitCondition(() => second.Result.IsCompleted, Limit, Given.Often);
        End(third);
        _completions.Flush();
        AwaitCondition(() => third.Result.IsCompleted, Limit, Given.Often);
        release.Set();
    }

    [Fact]
    public async Task The_watchdog_frees_the_calls_behind_a_blocked_continuation_and_announces_its_own()
    {
        var completions = new SiteConnection(Sys.Dispatchers.DefaultGlobalDispatcher, watch: Watchdog.Watch);
        completions.Attach(TestActor);
        var (first, second, made) = (New(), New(), New());
        var blocked = first.Result.ContinueWith(
            _ =>
            {
                completions.Submit(made);
                return made.Result.Wait(Limit);
            },
            TaskContinuationOptions.ExecuteSynchronously);
        End(first, completions);
        End(second, completions);
        completions.Flush();

        await second.Result.WaitAsync(Limit);
        await ExpectMsgAsync<CallsSubmitted>(Limit);
        End(made, completions);
        completions.Flush();
        Assert.True(await blocked.WaitAsync(Limit));
    }

    [Fact]
    public async Task A_blocking_caller_completes_its_own_calls()
    {
        var threads = Task.Factory.StartNew(
            () => (Environment.CurrentManagedThreadId, BlockingCalls.Run(async () =>
            {
                for (var i = 0; i < 2; i++)
                {
                    var call = New();
                    _completions.Submit(call);
                    await call.Result.ConfigureAwait(false);
                }
                return Environment.CurrentManagedThreadId;
            })),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        for (var i = 0; i < 2; i++)
        {
            await ExpectMsgAsync<CallsSubmitted>(Limit);
            End((Call<GetResult>)_completions.TakeSubmitted().ToArray().Single());
        }

        var (caller, continued) = await threads.WaitAsync(Limit);
        Assert.Equal(caller, continued);
    }

    [Fact]
    public async Task After_the_proxy_has_ended_calls_fail_at_once()
    {
        _completions.Close();
        var call = New();
        _completions.Submit(call);
        await Assert.ThrowsAsync<DynamoUnavailableException>(() => call.Result.WaitAsync(Limit));
        _completions.Open();
        var next = New();
        _completions.Submit(next);
        Assert.False(next.Result.IsCompleted);
    }

    private static Call<GetResult> New() => new(new GetRequest(1, StorageKey.Of("k"), QuorumOverrides.None, 0), ResultForm.Get, new DynamoClientOptions(), Limit, made: TimeSpan.Zero);

    private void End(Call<GetResult> call, SiteConnection? completions = null)
    {
        call.EndWith(new GetReply(1, [], default, 1));
        (completions ?? _completions).End(call);
    }
}
