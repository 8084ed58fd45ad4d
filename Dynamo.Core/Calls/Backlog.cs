namespace Dynamo.Core.Calls;

/// <summary>What a client has for one node.</summary>
/// <param name="Waiting">Requests that go to the node next, in a message that another one could join.</param>
/// <param name="IsFree">The node has just answered all its batches.</param>
internal readonly record struct Backlog(int Waiting, bool IsFree = false)
{
    /// <summary>Another request would have to wait: for earlier batches, or for a large value.</summary>
    public static Backlog Full => new(int.MaxValue);
}
