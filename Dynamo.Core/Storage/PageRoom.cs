using Dynamo.Core.Wire;

namespace Dynamo.Core.Storage;

/// <summary>The bounds of one page of a scan. At least one record always fits, so an empty page is the end of a scan, and a short one is not.</summary>
internal static class PageRoom
{
    /// <summary>1 MiB of keys and values: a few milliseconds of reading, whatever the records' size.</summary>
    public const long MaxBytes = 1 << 20;

    public static ByteBudget For(int maxRecords) => new(MaxBytes, maxRecords);
}
