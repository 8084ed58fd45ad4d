using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Dynamo.Client;
using Dynamo.Http.Errors;
using Dynamo.Remoting;

namespace Dynamo.Http.Tests;

/// <summary>A caller gets a refusal as a response, and the node throws no exception for it.</summary>
[Collection(nameof(RefusalTests))]
[CollectionDefinition(nameof(RefusalTests), DisableParallelization = true)]
public sealed class RefusalTests : IAsyncLifetime
{
    private const int Connections = 16;
    private readonly HttpNode _node = new($"dynamo.http.max-connections = {Connections}");
    private readonly ConcurrentQueue<Exception> _thrown = [];

    public async Task InitializeAsync()
    {
        await _node.InitializeAsync();
        await _node.PutAsync("/buckets/b/keys/there", "v");
        AppDomain.CurrentDomain.FirstChanceException += Note;
    }

    public async Task DisposeAsync()
    {
        AppDomain.CurrentDomain.FirstChanceException -= Note;
        await _node.DisposeAsync();
    }

    [Theory]
    [InlineData("GET", "keys/absent", "Accept", "*/*", 404)]
    [InlineData("GET", "counters/absent", "Accept", "*/*", 404)]
    [InlineData("DELETE", "keys/absent", "Accept", "*/*", 404)]
    [InlineData("GET", "keys/there", "If-Match", "\"other\"", 412)]
    [InlineData("PUT", "keys/there", "If-Match", "\"other\"", 412)]
    [InlineData("PUT", "keys/there", "If-None-Match", "*", 412)]
    [InlineData("DELETE", "keys/there", "If-Match", "\"other\"", 412)]
    public async Task A_miss_or_a_failed_condition_throws_nothing(
        string method, string path, string header, string value, int status)
    {
        var response = await _node.SendAsync(method, $"/buckets/b/{path}", null, (header, value));

        HttpNode.AssertProblem(response, status, "");
        Assert.Empty(_thrown);
    }

    [Fact]
    public async Task A_lack_of_memory_throws_nothing()
    {
        InFlightBudget.Of(_node.Actors).Limit = 1;
        using var other = InFlightBudget.Of(_node.Actors).Open();
        other.Add(1);

        HttpNode.AssertProblem(await _node.GetAsync("/buckets/b/keys/there"), 429, "dynamo.memory");
        Assert.Empty(_thrown);
    }

    [Fact]
    public async Task Streams_leave_their_address_a_connection_for_other_requests()
    {
        const int streams = (Connections / 4 * 3) - 1;
        await FeedReader.SetAsync(_node, "b", "1h");
        var open = await Task.WhenAll(Enumerable.Range(0, streams).Select(_ => FeedReader.OpenAsync(_node, "b")));
        try
        {
            HttpNode.AssertProblem(await _node.GetAsync("/buckets/b/changes"), 429, "dynamo.http.max-connections");
            Assert.Equal(200, (await _node.GetAsync("/health/ready")).Status);
        }
        finally
        {
            Array.ForEach(open, reader => reader.Dispose());
        }
    }

    private void Note(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (thrown.Exception is ProblemException or DynamoException) _thrown.Enqueue(thrown.Exception);
    }
}
