using System.Text;
using Dynamo.Client;
using Dynamo.Client.Typed;

namespace Dynamo.Tests.Checker;

/// <summary>Sends operations through typed buckets, whose value is the list of a key's siblings.</summary>
internal sealed class TypedCalls(DynamoClient client, RequestSettings settings)
{
    private static readonly IConflictResolver<string[]> AllSiblings =
        ConflictResolver.Of<string[]>(siblings => [.. siblings.SelectMany(sibling => sibling)]);

    /// <summary>One call for the plain keys, and one for each collection.</summary>
    public Task GetManyAsync(IReadOnlyList<Operation> gets) => Task.WhenAll(
        gets.GroupBy(get => get.Key.Sort is null ? null : get.Key.Collection).Select(async group =>
        {
            var bucket = BucketOf(gets[0].Key);
            var results = group.Key is { } collection
                ? bucket.Collection(collection).GetManyAsync(group.Select(get => (DynamoSortKey)get.Key.Sort!), settings)
                    .Select(item => (Name: $"{collection}/{item.Sort}", item.Value, item.Error))
                : bucket.GetManyAsync(group.Select(get => get.Key.Name), settings)
                    .Select(key => (Name: key.Key, key.Value, key.Error));
            var open = group.ToDictionary(get => get.Key.Name);
            await foreach (var (name, got, error) in results)
            {
                Assert.True(open.Remove(name, out var get));
                (get.Ending, get.Error) = (got is null ? Ending.NoEffect : Ending.Ok, error?.Message);
                if (got is null) continue;
                (get.Shown, get.Context, get.MayBeStale) = (NumbersOf(get.Key, got.Value), $"{got.Context}", got.MayBeStale);
            }
            Assert.Empty(open);
        }));

    /// <summary>Records each try of an update as a get and a conditional put.</summary>
    /// <param name="mayDecline">Uses the form with a condition, which declines a third of its tries.</param>
    /// <param name="begin">Adds an operation to the history.</param>
    public async Task UpdateAsync(Key key, bool keepsTtl, bool mayDecline, History history, Func<Operation, Operation> begin)
    {
        var (bucket, earliestGet) = (BucketOf(key), history.Now);
        Operation? put = null;
        var asked = settings.Notifying(() => put!.MayRepeat = true);
        try
        {
            if (mayDecline)
            {
                var outcome = await (key.Sort is { } sort
                    ? bucket.Collection(key.Collection).UpdateIfAsync(sort, Accepts, _ => [Values.Of(put!)], asked)
                    : bucket.UpdateIfAsync(key.Name, Accepts, _ => [Values.Of(put!)], asked, keepsTtl));
                Assert.Equal(put is not null, outcome.IsWritten);
            }
            else
            {
                await (key.Sort is { } sort ? bucket.Collection(key.Collection).UpdateAsync(sort, Mutate, asked)
                    : keepsTtl ? bucket.UpdateKeepingTtlAsync(key.Name, Mutate, asked)
                    : bucket.UpdateAsync(key.Name, Mutate, asked));
            }
            put?.Primaries = put.Quorum.PW;
            EndPut(Ending.Ok);
        }
        catch (DynamoException e)
        {
            put?.Error = e.Message;
            EndPut(ClientEndpoint.EndingOf(e));
        }

        bool Accepts(string[]? siblings)
        {
            var get = RecordGet(siblings);
            put = get.Number % 3 == 0 ? null : BeginPut(get);
            return put is not null;
        }

        string[] Mutate(string[]? siblings)
        {
            put = BeginPut(RecordGet(siblings));
            return [Values.Of(put)];
        }

        Operation RecordGet(string[]? siblings)
        {
            EndPut(Ending.Denied);
            var get = begin(new(Verb.Get, key) { Ending = Ending.Ok, Shown = NumbersOf(key, siblings) });
            get.Start = earliestGet;
            history.End(get);
            return get;
        }

        Operation BeginPut(Operation get)
        {
            var next = begin(new(Verb.PutIfUnchanged, key) { Basis = get, Saw = get.Shown });
            earliestGet = next.Start;
            return next;
        }

        void EndPut(Ending ending)
        {
            if (put is null) return;
            put.Ending = ending;
            history.End(put);
        }
    }

    private static int[] NumbersOf(Key key, string[]? siblings) =>
        Array.ConvertAll(siblings ?? [], value => Values.NumberOf(key, value));

    private DynamoBucket<string[]> BucketOf(Key key) => client.Bucket(key.Bucket, new SiblingCodec(), AllSiblings);

    private sealed class SiblingCodec : IDynamoCodec<string[]>
    {
        public ReadOnlyMemory<byte> Encode(string[] value) => Encoding.UTF8.GetBytes(value.Single());

        public string[] Decode(ReadOnlyMemory<byte> bytes) => [Encoding.UTF8.GetString(bytes.Span)];
    }
}
