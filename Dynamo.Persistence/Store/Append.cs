using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>The content of one batch: its sequence numbers, and its encoded <see cref="EventList"/>.</summary>
internal readonly record struct Append(long First, long Last, byte[] Events)
{
    // Replays look back by the longest span, and a batch is purged only as a whole.
    private const int MaxPackedSpan = 128;
    private const int MaxPackedBytes = 64 << 10;

    /// <summary>Joins consecutive atomic writes of one writer while they are small. It never splits one.</summary>
    public static List<Append> Pack(IEnumerable<Append> writes, int valueBytes)
    {
        var maxBytes = Math.Min(MaxPackedBytes, valueBytes - StoredValue.HeaderBytes);
        List<Append> packed = [];
        List<Append> run = [];
        var bytes = 0;
        foreach (var write in writes)
        {
            if (run.Count > 0 && !Fits(write)) EndRun();
            run.Add(write);
            bytes += write.Events.Length;
        }
        if (run.Count > 0) EndRun();
        return packed;

        bool Fits(Append write) => write.First == run[^1].Last + 1 && write.Last - run[0].First < MaxPackedSpan
            && bytes + write.Events.Length <= maxBytes;

        void EndRun()
        {
            var events = run is [var only] ? only.Events : EventList.Concat(run.ConvertAll(write => write.Events));
            packed.Add(new(run[0].First, run[^1].Last, events));
            run.Clear();
            bytes = 0;
        }
    }
}
