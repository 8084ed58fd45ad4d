using System.Text;
using Akka.Actor;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Sessions;
using Dynamo.Client.Typed;
using Dynamo.Core.DataTypes;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

/// <summary>Once a call has ended, the client does not read the caller's memory, wherever its request is by then.</summary>
public sealed class CallerMemoryTests : ClientTest
{
    private const string Text = "apple";
    private static readonly DynamoKey Cart = "cart";

    private static readonly Dictionary<string, Call> Calls = new()
    {
        ["put"] = (dynamo, bytes, stop) => dynamo.PutAsync(Cart, bytes, default, null, stop),
        ["try put"] = (dynamo, bytes, stop) => dynamo.TryPutAsync(Cart, bytes, default, null, stop),
        ["put if absent"] = (dynamo, bytes, stop) => dynamo.PutIfAbsentAsync(Cart, bytes, null, stop),
        ["try put if absent"] = (dynamo, bytes, stop) => dynamo.TryPutIfAbsentAsync(Cart, bytes, null, stop),
        ["put if unchanged"] = (dynamo, bytes, stop) => dynamo.PutIfUnchangedAsync(Cart, bytes, default, null, stop),
        ["try put if unchanged"] = (dynamo, bytes, stop) =>
            dynamo.TryPutIfUnchangedAsync(Cart, bytes, default, null, stop),
        ["put with a type"] = (dynamo, bytes, stop) =>
            dynamo.PutAsync(Cart, bytes, default, new() { ContentType = "text/plain" }, stop),
        ["overwrite"] = (dynamo, bytes, stop) => dynamo.OverwriteAsync(Cart, bytes, null, stop),
        ["try overwrite"] = (dynamo, bytes, stop) => dynamo.TryOverwriteAsync(Cart, bytes, null, stop),
        ["bulk"] = (dynamo, bytes, stop) => dynamo.WriteAllAsync(
            new[] { BulkWrite.Overwrite(Cart, bytes) }.ToAsyncEnumerable(), new() { RetryFor = TimeSpan.Zero }, stop),
        ["session"] = (dynamo, bytes, stop) => dynamo.Session().PutAsync(Cart, bytes, null, stop),
        ["typed put"] = (dynamo, bytes, stop) => BytesOf(dynamo).PutAsync("cart", bytes, default, null, stop),
        ["typed update"] = (dynamo, bytes, stop) => BytesOf(dynamo).UpdateAsync("cart", _ => bytes, cancellation: stop),
        ["typed bulk"] = (dynamo, bytes, stop) => BytesOf(dynamo).WriteAllAsync(
            [new("cart", bytes)], new() { RetryFor = TimeSpan.Zero }, null, stop),
        ["own codec"] = (dynamo, bytes, stop) =>
            dynamo.Bucket(Cart.Bucket, new BufferCodec(bytes)).PutAsync("cart", Text, default, null, stop),
        ["assign"] = (dynamo, bytes, stop) => dynamo.ApplyAsync(Cart, DynamoUpdate.Assign(bytes), null, stop),
        ["add"] = (dynamo, bytes, stop) => dynamo.ApplyAsync(Cart, DynamoUpdate.Change([bytes], []), null, stop),
        ["remove"] = (dynamo, bytes, stop) => dynamo.TryApplyAsync(Cart, DynamoUpdate.Change([], [bytes]), null, stop),
        ["map"] = (dynamo, bytes, stop) =>
            dynamo.ApplyAsync(Cart, DynamoUpdate.Map([new("fruit", DynamoUpdate.Assign(bytes))]), null, stop),
        ["key"] = (dynamo, bytes, stop) => dynamo.DeleteAsync(new(bytes.AsMemory()), default, null, stop),
        ["list"] = (dynamo, bytes, stop) => dynamo.ListAsync(Cart.Bucket, bytes, null, stop).CountAsync(stop).AsTask(),
        ["list page"] = (dynamo, bytes, stop) => dynamo.ListPageAsync(Cart.Bucket, bytes, "", cancellation: stop),
    };

    private readonly Peers _peers;

    public CallerMemoryTests(Peers peers)
        : base(peers) => _peers = peers;

    private delegate Task Call(DynamoClient dynamo, byte[] bytes, CancellationToken stop);

    // A node in the client's actor system gets the request itself, and may read it at any later time.
    [Theory]
    [InlineData("response")]
    [InlineData("cancellation")]
    [InlineData("disposal")]
    public async Task An_embedded_node_keeps_the_bytes_of_a_call_that_has_ended(string end)
    {
        foreach (var (name, call) in Calls)
        {
            await using var dynamo = await ConnectAsOnlyNodeAsync(_peers[Contact].System);
            using var stop = new CancellationTokenSource();
            var memory = Encoding.UTF8.GetBytes(Text);
            var running = call(dynamo, memory, stop.Token);
            var request = ExpectRequestWithBytes();

            if (end == "response") Respond(new RequestFailed(request.Id, FailureKind.BadRequest, "no"));
            else if (end == "cancellation") await stop.CancelAsync();
            else await dynamo.DisposeAsync();
            await EndOfAsync(running);
            Array.Clear(memory);

            Assert.Equal((name, Text), (name, TextOf(request)));
        }
    }

    [Fact]
    public async Task A_remote_node_gets_the_bytes_of_a_call_that_is_resent_after_its_cancellation()
    {
        await using var dynamo = await ConnectAsync();
        foreach (var node in Walk) Play(node, NodePaths.Coordinator, Coordinators[Contact]);
        foreach (var (name, call) in Calls)
        {
            using var stop = new CancellationTokenSource();
            var memory = Encoding.UTF8.GetBytes(Text);
            var running = call(dynamo, memory, stop.Token);
            var first = ExpectRequestWithBytes();

            await stop.CancelAsync();
            await EndOfAsync(running);
            Array.Clear(memory);
            Respond(new RequestFailed(first.Id, FailureKind.Overloaded, "busy"));

            var again = ExpectRequest();
            Assert.Equal((name, Text), (name, TextOf(again)));
            Respond(new RequestFailed(again.Id, FailureKind.BadRequest, "no"));
        }
    }

    // So it does not matter how and when the call ends, as by a timeout while remoting holds the request.
    [Fact]
    public async Task A_remote_node_gets_the_bytes_that_a_call_began_with()
    {
        using var system = NewSystem();
        await using var dynamo = await ConnectAsOnlyNodeAsync(system);
        var proxy = (IInternalActorRef)await system.ActorSelection("/user/*").ResolveOne(Given.Long);
        // An update asks for its value only after its get.
        foreach (var (name, call) in Calls.Where(call => call.Key != "typed update"))
        {
            var memory = Encoding.UTF8.GetBytes(Text);
            proxy.Suspend();
            var running = call(dynamo, memory, default);
            Array.Clear(memory);
            proxy.Resume(null);

            var request = ExpectRequestWithBytes();
            Assert.Equal((name, Text), (name, TextOf(request)));
            Respond(new RequestFailed(request.Id, FailureKind.BadRequest, "no"));
            await EndOfAsync(running);
        }
    }

    [Fact]
    public async Task The_bytes_of_a_json_codec_are_not_copied()
    {
        await using var dynamo = await ConnectAsOnlyNodeAsync(_peers[Contact].System);
        var write = dynamo.Bucket(Cart.Bucket, DynamoCodec.Document<string>()).BulkOverwrite("cart", Text, null);

        _ = dynamo.TryOverwriteAsync(write.Key, write.Value, write.Settings);

        Assert.True(Assert.IsType<PutRequest>(ExpectRequestWithBytes()).Value.Span.Overlaps(write.Value.Span));
    }

    private static DynamoBucket<byte[]> BytesOf(DynamoClient dynamo) => dynamo.Bucket(Cart.Bucket, DynamoCodec.Bytes);

    private static Task EndOfAsync(Task call) => Task.WhenAny(call).WaitAsync(Given.Long);

    private static string TextOf(ClientRequest request) => Encoding.UTF8.GetString(request switch
    {
        PutRequest { Terms.Operation: { } operation } => BytesIn(operation).Span,
        PutRequest { IsDelete: true } => request.Key.Key,
        PutRequest put => put.Value.Span,
        _ => Assert.IsType<ListRequest>(request).Prefix.Span,
    });

    private static ReadOnlyMemory<byte> BytesIn(DataOperation operation) => operation switch
    {
        DataOperation.Assign(var value) => value,
        DataOperation.Change(var adds, var removes) => adds.Concat(removes).Single().Bytes,
        DataOperation.Fields([(_, var ofField)], _) => BytesIn(ofField),
        _ => throw new ArgumentException($"{operation} has no bytes", nameof(operation)),
    };

    private async Task<DynamoClient> ConnectAsOnlyNodeAsync(ActorSystem system)
    {
        State = Given.State([_peers[Contact].Member]).WithRing(8);
        Play(Contact, NodePaths.Gossiper, DirectoryOf(Contact));
        Play(Contact, NodePaths.Coordinator, Coordinators[Contact]);
        var dynamo = DynamoClient.In(system, OptionsOfContact());
        await dynamo.FirstSiteAsync(default);
        return dynamo;
    }

    private ClientRequest ExpectRequest() => Assert.Single(Coordinators[Contact].ExpectMsg<ClientBatch>(Given.Long).Requests);

    private ClientRequest ExpectRequestWithBytes()
    {
        var request = ExpectRequest();
        if (request is not GetRequest) return request;
        Respond(new GetReply(request.Id, [], default, 1));
        return ExpectRequest();
    }

    private void Respond(ClientReply reply) => Coordinators[Contact].Reply(new ClientReplies([reply], StateHash));

    private sealed class BufferCodec(byte[] buffer) : IDynamoCodec<string>
    {
        public ReadOnlyMemory<byte> Encode(string value) => buffer;

        public string Decode(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
    }
}
