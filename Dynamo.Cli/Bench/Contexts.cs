using System.Runtime.InteropServices;
using Dynamo.Client;
using Dynamo.Client.Turns;

namespace Dynamo.Cli.Bench;

/// <summary>
/// The context of each key's last write, for the next one, so that no siblings pile up. A context has not seen writes that were under way at the same time, nor one
/// that failed and may have taken effect: after these the next writer reads first.
/// </summary>
/// <param name="areNew">False: the keys may hold values of an earlier run.</param>
internal sealed class Contexts(int keys, bool areNew)
{
    private readonly Lock _gate = new();
    private readonly Entry[] _entries = new Entry[keys];

    /// <summary>Begins a write; <see cref="End"/> must follow.</summary>
    public Turn Begin(long key)
    {
        lock (_gate)
        {
            ref var entry = ref _entries[key];
            var isAlone = entry.UnderWay++ == 0;
            var isKnown = entry.Begun++ == 0 ? areNew : !entry.IsInDoubt;
            return new Turn(entry.Context, isKnown && isAlone, isAlone, entry.Begun);
        }
    }

    /// <param name="context">What the writer has seen now; null: the write failed.</param>
    public void End(long key, Turn turn, DynamoContext? context)
    {
        lock (_gate)
        {
            ref var entry = ref _entries[key];
            entry.UnderWay--;
            entry.IsInDoubt = context is null || !turn.IsAlone || turn.Number != entry.Begun;
            entry.Context = context ?? default;
        }
    }

    /// <param name="IsKnown">False: the context is not that of all that the key holds.</param>
    /// <param name="IsAlone">No other write was under way when this one began.</param>
    /// <param name="Number">Counts the key's writes, so that one that began later is seen.</param>
    public readonly record struct Turn(DynamoContext Context, bool IsKnown, bool IsAlone, int Number);

    [StructLayout(LayoutKind.Auto)]
    private struct Entry
    {
        public DynamoContext Context;
        public int UnderWay;
        public int Begun;
        public bool IsInDoubt;
    }
}
