using Dynamo.Client;
using Dynamo.Core.Errors;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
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

    public async Task<OrProblem<PutResult>> PutAsync(ReadOnlyMemory<byte> value, bool overwrites)
    {
        var given = _conditions.GivenContext(http.Request);
        RequestOptions.CheckOverwrite(overwrites, given);
        if (_conditions.IsEmpty && overwrites) return await client.TryOverwriteAsync(key, value, settings, _aborted);
        if (_conditions.IsEmpty) return await client.TryPutAsync(key, value, given, settings, _aborted);
        if (_conditions.IsCreateOnly) return await client.TryPutIfAbsentAsync(key, value, settings, _aborted);
        return await CompareAndSetAsync(
            mustExist: false, seen => client.TryPutIfUnchangedAsync(key, value, seen, settings, _aborted));
    }

    public async Task<OrProblem<PutResult>> DeleteAsync()
    {
        var context = _conditions.GivenContext(http.Request);
        if (!_conditions.IsEmpty)
            return await CompareAndSetAsync(
                mustExist: context.IsNone, seen => client.TryDeleteIfUnchangedAsync(key, seen, settings, _aborted));
        if (!context.IsNone) return await client.TryDeleteAsync(key, context, settings, _aborted);
        // In a linearizable bucket, a write between the read and the delete makes the delete fail.
        return await Conflicts.RetryWhileAsync(
            client.Clock, ReadAndDeleteAsync, deleted => deleted.Problem?.Code == FailureCodes.ConditionFailed, _aborted);
    }

    private async Task<OrProblem<PutResult>> ReadAndDeleteAsync()
    {
        var read = await ReadAsync(mustExist: true);
        if (!read.IsDone) return read.Problem;
        return await client.TryDeleteAsync(key, read.Value.Context, settings, _aborted);
    }

    // A lost race is evaluated again, because the preconditions may hold for the new value too (If-Match: *).
    private async Task<OrProblem<PutResult>> CompareAndSetAsync(
        bool mustExist, Func<DynamoContext, Task<DynamoResult<PutResult>>> write)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var read = await ReadAsync(mustExist);
            if (!read.IsDone) return read.Problem;
            var got = read.Value;
            var verdict = _conditions.Evaluate(got);
            if (verdict != Verdict.Proceed) return Preconditions.Failure(http.Response, got, verdict);
            var context = _conditions.MatchedContext(got) ?? got.Context;
            var result = await write(context);
            if (result.Error is DynamoBadContextException && context != got.Context)
                return Preconditions.Failure(http.Response, got, Verdict.IfMatchFailed);
            if (result.Error is not DynamoConditionException) return result;
        }
        // Not 412: the preconditions held each time.
        return Problem.Of(
            409, $"the key {key} changed during each of {MaxAttempts} attempts, and nothing was written: try again");
    }

    private async Task<OrProblem<GetResult>> ReadAsync(bool mustExist)
    {
        var read = await reads.GetAsync(http, key, RequestSettings.Fresh(settings));
        if (!read.IsDone || read.Value.IsFound || !mustExist) return read;
        Answer.AddContext(http.Response, read.Value);
        return Failures.NoValue(key);
    }
}
