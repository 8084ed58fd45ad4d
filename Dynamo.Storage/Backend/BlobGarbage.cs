namespace Dynamo.Storage.Backend;

internal enum GarbageStep
{
    None,

    /// <summary>Compact the table files, which finds the garbage and moves no large record.</summary>
    Find,

    /// <summary>Also move the live records out of the oldest blob files. SQLite resumes a compaction that a reader stopped.</summary>
    Collect,
}

/// <summary>The overwritten and deleted records in a back end's blob files.</summary>
/// <param name="Bytes">An upper estimate.</param>
/// <param name="Step">The step that is due.</param>
/// <param name="Backlog">How far the garbage has outgrown the free disk space. Each unit slows writes down.</param>
internal readonly record struct BlobGarbage(long Bytes, GarbageStep Step, int Backlog);
