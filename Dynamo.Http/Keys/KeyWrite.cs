using Dynamo.Client;
using Dynamo.Client.Timing;
using Dynamo.Client.Typed;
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
    private readonly Preconditions _conditions = Preconditions.Of(http.Request);
    private readonly CancellationToken _aborted = http.RequestAborted;

    /// <summary>The put takes its expiry from the value that it replaces.</summary>
    public bool IsUpdate { get; init; }

    public async Task<OrProblem<PutResult>> PutAsync(ReadOnlyMemory<byte> value, bool overwrites)
    {
        var given = _conditions.GivenContext(http.Request);
        RequestOptions.CheckOverwrite(overwrites, given);
        if (_conditions.IsEmpty && IsUpdate)
            throw new ProblemException(400, "update needs If-Match, or If-None-Match: * for a new key", "update");
        if (_conditions.IsEmpty && overwrites) return await client.TryOverwriteAsync(key, value, settings, _aborted);
        if (_conditions.IsEmpty) return await client.TryPutAsync(key, value, given, settings, _aborted);
        if (_conditions.IsCreateOnly) return await client.TryPutIfAbsentAsync(key, value, settings, _aborted);
        return await ReadAndWriteAsync(mustExist: false, PutIfUnchangedAsync);

        Task<DynamoResult<PutResult>> PutIfUnchangedAsync(GetResult got, DynamoContext seen)
        {
            var asked = IsUpdate ? KeptMetadata.WithExpiry(settings, got, keepsTtl: false, TimeSpan.Zero) : settings;
            return client.TryPutIfUnchangedAsync(key, value, seen, asked, _aborted);
        }
    }

    public async Task<OrProblem<PutResult>> DeleteAsync()
    {
        var context = _conditions.GivenContext(http.Request);
        if (!_conditions.IsEmpty)
            return await ReadAndWriteAsync(
                mustExist: context.IsNone, (_, seen) => client.TryDeleteIfUnchangedAsync(key, seen, settings, _aborted));
        if (!context.IsNone) return await client.TryDeleteAsync(key, context, settings, _aborted);
        return await ReadAndWriteAsync(
            mustExist: true, (got, seen) => client.TryDeleteAsync(key, seen, RequestSettings.Removing(settings, got), _aborted));
    }

    // A lost race is evaluated again, because the preconditions may hold for the new value too (If-Match: *).
    private async Task<OrProblem<PutResult>> ReadAndWriteAsync(
        bool mustExist, Func<GetResult, DynamoContext, Task<DynamoResult<PutResult>>> write)
    {
        Problem? refusal = null;
        var result = await new Conflicts(client.Clock, _aborted).TryRunAsync(TryAsync);
        return refusal is null ? result : refusal;

        async Task<DynamoResult<PutResult>> TryAsync()
        {
            var read = await ReadAsync(mustExist);
            if (!read.IsDone) return Refuse(read.Problem);
            var got = read.Value;
            var verdict = _conditions.Evaluate(got);
            if (verdict != Verdict.Proceed) return Refuse(Preconditions.Failure(http.Response, got, verdict));
            var context = _conditions.MatchedContext(got) ?? got.Context;
            var written = await write(got, context);
            if (written.Error is not DynamoBadContextException || context == got.Context) return written;
            return Refuse(Preconditions.Failure(http.Response, got, Verdict.IfMatchFailed));
        }

        // Ends the tries.
        DynamoResult<PutResult> Refuse(Problem problem)
        {
            refusal = problem;
            return new(null, null);
        }
    }

    private async Task<OrProblem<GetResult>> ReadAsync(bool mustExist)
    {
        var read = await reads.GetAsync(http, key, RequestSettings.Fresh(settings));
        if (!read.IsDone || read.Value.IsFound || !mustExist) return read;
        Answer.AddContext(http.Response, read.Value);
        return Failures.NoValue(key);
    }
}
