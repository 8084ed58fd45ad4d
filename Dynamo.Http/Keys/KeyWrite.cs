using Dynamo.Client;
using Dynamo.Http.Answers;
using Dynamo.Http.Errors;
using Dynamo.Http.Memory;
using Dynamo.Http.Requests;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Keys;

/// <summary>One PUT or DELETE. With preconditions it reads, evaluates, and writes if the key is unchanged.</summary>
internal sealed class KeyWrite(
    DynamoClient client, CountedReads reads, HttpContext http, DynamoKey key, RequestSettings settings)
{
    private const int MaxAttempts = 16;
    private readonly Preconditions _conditions = Preconditions.Of(http.Request);
    private readonly CancellationToken _aborted = http.RequestAborted;

    public Task<PutResult> PutAsync(ReadOnlyMemory<byte> value, bool overwrites)
    {
        var given = _conditions.GivenContext(http.Request);
        RequestOptions.CheckOverwrite(overwrites, given);
        if (_conditions.IsEmpty && overwrites) return client.OverwriteAsync(key, value, settings, _aborted);
        if (_conditions.IsEmpty) return client.PutAsync(key, value, given, settings, _aborted);
        if (_conditions.IsCreateOnly) return client.PutIfAbsentAsync(key, value, settings, _aborted);
        return CompareAndSetAsync(
            mustExist: false, seen => client.TryPutIfUnchangedAsync(key, value, seen, settings, _aborted));
    }

    public async Task<PutResult> DeleteAsync()
    {
        var given = _conditions.GivenContext(http.Request);
        if (!_conditions.IsEmpty)
            return await CompareAndSetAsync(
                mustExist: given.IsNone, seen => client.TryDeleteIfUnchangedAsync(key, seen, settings, _aborted));
        var context = given.IsNone ? (await ReadAsync(mustExist: true)).Context : given;
        return await client.DeleteAsync(key, context, settings, _aborted);
    }

    // A lost race is evaluated again, because the preconditions may hold for the new value too (If-Match: *).
    private async Task<PutResult> CompareAndSetAsync(
        bool mustExist, Func<DynamoContext, Task<DynamoResult<PutResult>>> write)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var got = await ReadAsync(mustExist);
            _conditions.Enforce(http.Response, got);
            var context = _conditions.MatchedContext(got) ?? got.Context;
            var result = await write(context);
            if (result.Error is DynamoBadContextException && context != got.Context)
                throw Preconditions.Failure(http.Response, got, Verdict.IfMatchFailed);
            if (result.Error is not DynamoConditionException) return result.Value ?? throw result.Error!;
        }
        // Not 412: the preconditions held each time.
        throw new ProblemException(
            409, $"the key {key} changed during each of {MaxAttempts} attempts, and nothing was written: try again");
    }

    private async Task<GetResult> ReadAsync(bool mustExist)
    {
        var got = await reads.GetAsync(http, key, RequestSettings.Fresh(settings));
        if (got.IsFound || !mustExist) return got;
        Answer.AddContext(http.Response, got);
        throw Failures.NoValue(key);
    }
}
