using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace Dynamo.Cli.Bulk;

/// <summary>Reads a pipe in the background, so that an import reports its writes while the pipe is silent.</summary>
internal static class PipedRows
{
    // A row can have megabytes.
    private const int MaxRowsAhead = 16;

    public static async IAsyncEnumerable<Row> Of(
        IEnumerable<Row> rows, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var ahead = Channel.CreateBounded<Row>(MaxRowsAhead);
        var reading = Task.Run(ReadAsync, cancellation);
        await foreach (var row in ahead.Reader.ReadAllAsync(cancellation)) yield return row;
        await reading;

        async Task ReadAsync()
        {
            try
            {
                foreach (var row in rows) await ahead.Writer.WriteAsync(row, cancellation);
            }
            finally
            {
                ahead.Writer.Complete();
            }
        }
    }
}
