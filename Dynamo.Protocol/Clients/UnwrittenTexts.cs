namespace Dynamo.Protocol;

/// <summary>The reasons of a write that failed in its read. A client cuts their ending if it has resent the write.</summary>
internal static class UnwrittenTexts
{
    public const string NothingWritten = ", so nothing was written";
    public const string NotChecked = "the condition could not be checked" + NothingWritten;
    public const string NotRead = "the value could not be read" + NothingWritten;
}
