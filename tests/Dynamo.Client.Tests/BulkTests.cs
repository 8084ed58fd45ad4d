using System.Collections.Concurrent;
using System.Threading.Channels;
using Akka.Actor;
using Dynamo.Client.Typed;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

public sealed class BulkTests(Peers peers) : ClientTest(peers)
{
    private readonly ConcurrentDictionary<string, int> _stored = [];

    [Fact]
    public async Task A_stream_is_read_at_the_pace_of_its_writes_and_the_last_write_of_each_key_wins()
    {
        await using var dynamo = await ConnectToAsync(refuses: number => number is > 20 and < 50);
        var (read, ahead) = (0, 0L);
        var writes = AsyncEnumerable.Range(1, 200).Select(i => BulkWrite.Overwrite($"{i % 5}", new byte[read = i]));
        var options =
            new BulkOptions { MaxInFlight = 16, OnProgress = done => ahead = Math.Max(ahead, read - done.Written) };

        var result = await dynamo.WriteAllAsync(writes.Append(BulkWrite.Remove("0")), options);

        Assert.Equal((201, 0), (result.Written, result.Failed));
        Assert.InRange(ahead, 1, 16);
        Assert.Equal([-1, 196, 197, 198, 199], _stored.Values.Order());
    }

    [Fact]
    public async Task A_rejected_write_goes_to_the_callback_or_is_thrown()
    {
        await using var dynamo = await ConnectToAsync(refuses: _ => false);
        BulkWrite[] writes = [BulkWrite.Overwrite("large", new byte[2 << 20]), BulkWrite.Overwrite("small", new byte[1])];
        var failed = new List<BulkWrite>();

        var result = await dynamo.WriteAllAsync(writes.ToAsyncEnumerable(), new() { OnFailure = (w, _) => failed.Add(w) });

        Assert.Equal((1, 1, writes[0]), (result.Written, result.Failed, failed.Single()));
        await Assert.ThrowsAsync<DynamoBadRequestException>(() => dynamo.WriteAllAsync(writes.ToAsyncEnumerable()));
    }

    [Fact]
    public async Task The_writes_before_a_failure_of_the_stream_are_stored_and_reported()
    {
        await using var dynamo = await ConnectToAsync(refuses: _ => false);
        var writes = AsyncEnumerable.Range(1, 9)
            .Select(i => i < 9 ? BulkWrite.Overwrite($"{i % 2}", new byte[i]) : throw new IOException());
        var written = 0L;

        await Assert.ThrowsAsync<IOException>(() => dynamo.WriteAllAsync(writes, new() { OnProgress = p => written = p.Written }));

        Assert.Equal(8, written);
        Assert.Equal([7, 8], _stored.Values.Order());
    }

    [Fact]
    public async Task A_lasting_overload_ends_an_endless_stream()
    {
        await using var dynamo = await ConnectToAsync(refuses: _ => true);
        var writes = AsyncEnumerable.InfiniteSequence(0, 1).Select(i => BulkWrite.Remove($"{i}"));
        var options = new BulkOptions { RetryFor = TimeSpan.Zero, OnFailure = (_, _) => { } };

        await Assert.ThrowsAsync<DynamoOverloadedException>(() => dynamo.WriteAllAsync(writes, options));
    }

    [Fact]
    public async Task Progress_and_failures_come_while_the_stream_waits()
    {
        var isFull = false;
        await using var dynamo = await ConnectToAsync(refuses: _ => Volatile.Read(ref isFull));
        var queue = Channel.CreateUnbounded<BulkWrite>();
        var written = new TaskCompletionSource<long>();
        var options = new BulkOptions { RetryFor = TimeSpan.Zero, OnProgress = done => written.SetResult(done.Written) };
        var call = dynamo.WriteAllAsync(IgnoringCancellationAsync(), options);

        queue.Writer.TryWrite(BulkWrite.Overwrite("first", new byte[1]));
        Assert.Equal(1, await written.Task.WaitAsync(Given.Long));
        Volatile.Write(ref isFull, true);
        queue.Writer.TryWrite(BulkWrite.Overwrite("second", new byte[1]));
        await Assert.ThrowsAsync<DynamoOverloadedException>(() => call.WaitAsync(Given.Long));

        async IAsyncEnumerable<BulkWrite> IgnoringCancellationAsync()
        {
            await foreach (var write in queue.Reader.ReadAllAsync()) yield return write;
        }
    }

    [Fact]
    public async Task An_infinite_limit_retries_until_the_client_is_closed()
    {
        var retried = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var dynamo = await ConnectToAsync(refuses: number =>
        {
            if (number == 12) retried.SetResult();
            return true;
        });
        var writes = AsyncEnumerable.Repeat(BulkWrite.Remove("key"), 1);
        var call = dynamo.WriteAllAsync(writes, new() { RetryFor = Timeout.InfiniteTimeSpan });

        Assert.Same(retried.Task, await Task.WhenAny(retried.Task, call).WaitAsync(Given.Long));
        await dynamo.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => call.WaitAsync(Given.Long));
    }

    [Fact]
    public async Task A_typed_bucket_writes_in_bulk()
    {
        await using var dynamo = await ConnectToAsync(refuses: _ => false);
        var bucket = dynamo.Bucket("default", DynamoCodec.Text);
        KeyValuePair<string, string>[] values = [new("a", "1"), new("b", "22"), new("a", "333")];

        Assert.Equal(3, (await bucket.WriteAllAsync(values)).Written);

        Assert.Equal([2, 3], _stored.Values.Order());
    }

    private async Task<DynamoClient> ConnectToAsync(Func<int, bool> refuses)
    {
        var dynamo = await ConnectAsync();
        var store = Sys.ActorOf(Props.Create(() => new Store(_stored, refuses)));
        foreach (var node in Walk) Play(node, NodePaths.Coordinator, store);
        return dynamo;
    }

    /// <summary>Keeps the length of each key's last value, and -1 for a delete.</summary>
    private sealed class Store(ConcurrentDictionary<string, int> stored, Func<int, bool> refuses) : UntypedActor
    {
        private int _requests;

        protected override void OnReceive(object message) =>
            Sender.Tell(new ClientReplies([.. ((ClientBatch)message).Requests.Select(Serve)], StateHash));

        private ClientReply Serve(ClientRequest request)
        {
            if (refuses(++_requests)) return new RequestFailed(request.Id, FailureKind.Overloaded, "full");
            if (request is not PutRequest put) return new GetReply(request.Id, [new byte[1]], new byte[1], 1);
            stored[$"{put.Key}"] = put.IsDelete ? -1 : put.Value.Length;
            return new PutReply(put.Id, default, 2, []);
        }
    }
}
