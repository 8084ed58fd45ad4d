using Akka.Actor;
using Dynamo.Actors.Storage;
using Dynamo.Core.Backup;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Actors.Backup;

/// <summary>Reads hints for backups, and counts the damaged ones. A backup scans the hints before it takes its snapshot.</summary>
/// <param name="node">Is told of damaged hints.</param>
internal sealed class HintScans(IStorageEngine engine, IActorRef node, int pageBytes)
{
    private readonly Dictionary<NodeId, Scan> _latest = [];

    public int Damaged => engine.HintCounts().Sum(hints => _latest.GetValueOrDefault(hints.Owner)?.Damaged ?? 0);

    public BackupPage Page(NodeId owner, BackupPlace at)
    {
        if (!_latest.TryGetValue(owner, out var scan) || at == default)
            scan = new(new(node), default(BackupPlace), scan?.Damaged ?? 0);
        var page = BackupPage.From(at, pageBytes, (after, max) => scan.Records.ScanHints(engine, owner, after, max));
        _latest[owner] = at == scan.Next ? scan with { Next = page.Next } : scan;
        return page;
    }

    /// <param name="Next">Null: the scan has ended. The pages of other backups do not move it.</param>
    /// <param name="Earlier">The count of the scans before, which other backups rely on until this one has ended.</param>
    private sealed record Scan(DamagedRecords Records, BackupPlace? Next, int Earlier)
    {
        public int Damaged => Next is null ? Records.Count : Math.Max(Records.Count, Earlier);
    }
}
