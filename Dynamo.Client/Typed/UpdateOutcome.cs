namespace Dynamo.Client.Typed;

/// <summary>The result of an update that may decline to write.</summary>
/// <param name="isWritten">Whether the update wrote.</param>
/// <param name="current">The value that was written, or the value that failed the condition.</param>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed class UpdateOutcome<T>(bool isWritten, Versioned<T> current)
{
    /// <summary>Whether the update wrote. False: the value failed the condition.</summary>
    public bool IsWritten { get; } = isWritten;

    /// <summary>The value that was written, or the value that failed the condition, with the context for its next put.</summary>
    public Versioned<T> Current { get; } = current;
}
