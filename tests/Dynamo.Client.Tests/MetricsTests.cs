using System.Diagnostics.Metrics;
using Dynamo.Core.Requests;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

public sealed class MetricsTests(Peers peers) : ClientTest(peers)
{
    // Clients of other tests are measured too.
    private static readonly AsyncLocal<List<string>?> Mine = new();

    [Fact]
    public async Task Each_request_is_measured_with_its_outcome()
    {
        await using var dynamo = await ConnectAsync();
        using var listener = Listen();
        var measured = Mine.Value = [];

        var stored = dynamo.PutAsync("cart", "apple"u8.ToArray(), DynamoContext.None);
        Answer(id => new PutReply(id, default, 2, [new ReceiptLine(Walk[0], null, true)]));
        await stored.WaitAsync(Given.Long);

        // A failure that is thrown, and one that is a part of the result.
        var thrown = dynamo.DeleteAsync("cart", DynamoContext.None);
        Answer(id => new RequestFailed(id, FailureKind.BadContext, "it is forged"));
        await Assert.ThrowsAsync<DynamoBadContextException>(() => thrown.WaitAsync(Given.Long));
        var returned = dynamo.TryPutIfAbsentAsync("cart", "apple"u8.ToArray());
        Answer(id => new RequestFailed(id, FailureKind.ConditionFailed, "the key has a value"));
        Assert.IsType<DynamoConditionException>((await returned.WaitAsync(Given.Long)).Error);

        using var end = new CancellationTokenSource();
        var cancelled = dynamo.GetAsync("cart", cancellation: end.Token);
        await end.CancelAsync();
        Assert.Equal(end.Token, (await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.WaitAsync(Given.Long))).CancellationToken);
        Assert.Equal(["put ok", "delete BadContext", "put ConditionFailed", "get TaskCanceledException"], measured);
    }

    [Fact]
    public async Task The_database_conventions_name_the_bucket_the_server_and_the_error()
    {
        await using var dynamo = await ConnectAsync();
        using var listener = Listen("db.client.operation.duration");
        listener.SetMeasurementEventCallback<double>((_, _, tags, _) =>
            Mine.Value?.Add(string.Join(' ', tags.ToArray().Select(tag => $"{tag.Key}={tag.Value}"))));
        var measured = Mine.Value = [];

        var refused = dynamo.TryPutIfAbsentAsync("cart", "apple"u8.ToArray());
        Answer(id => new RequestFailed(id, FailureKind.ConditionFailed, "the key has a value"));
        await refused.WaitAsync(Given.Long);

        Assert.Matches(
            "^db.system.name=akkadynamo db.operation.name=put db.collection.name=default "
            + "server.address=[^ ]+ server.port=[0-9]+ error.type=condition-failed$",
            Assert.Single(measured));
    }

    private static MeterListener Listen(string name = "dynamo.client.request.duration")
    {
        var listener = new MeterListener
        {
            InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Name == name) listener.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<double>((_, _, tags, _) => Mine.Value?.Add($"{tags[0].Value} {tags[1].Value}"));
        listener.Start();
        return listener;
    }

    private void Answer(Func<long, ClientReply> reply) =>
        Coordinators[Walk[0]].Reply(new ClientReplies([reply(Assert.Single(Coordinators[Walk[0]].ExpectMsg<ClientBatch>(Given.Long).Requests).Id)], StateHash));
}
