namespace Dynamo.Client.Bulk;

/// <summary>Reports the failure of a call whose earlier requests may have written something.</summary>
internal static class UnfinishedCall
{
    /// <param name="state">What the call has done so far. It starts the message.</param>
    /// <param name="cause">The failure of the last request, which by itself may have had no effect.</param>
    public static DynamoException Failure(string state, DynamoException cause)
    {
        var message = $"{state}. The last request failed: {cause.Message}";
        if (cause is DynamoQuorumException quorum)
            return new DynamoQuorumException(message, quorum.Needed, quorum.Had) { MayHaveTakenEffect = true };
        var isTimeout = cause is DynamoUnavailableException { IsTimeout: true };
        return new DynamoUnavailableException(message) { IsTimeout = isTimeout, MayHaveTakenEffect = true };
    }
}
