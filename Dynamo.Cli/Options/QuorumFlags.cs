using System.CommandLine;
using Dynamo.Client;

namespace Dynamo.Cli.Options;

/// <summary>The six quorum numbers of one request, as flags.</summary>
internal sealed class QuorumFlags
{
    private readonly Option<int?> _n = CommandLine.Number("--n", "Replicas per key.");
    private readonly Option<int?> _r = CommandLine.Number("--r", "Read quorum.");
    private readonly Option<int?> _w = CommandLine.Number("--w", "Write quorum.");
    private readonly Option<int?> _pr = CommandLine.Number("--pr", "Primaries required in the read quorum.");
    private readonly Option<int?> _pw = CommandLine.Number("--pw", "Primaries required in the write quorum.");
    private readonly Option<int?> _dw = CommandLine.Number("--dw", "Nodes that must fsync a write before it is acknowledged.");

    public Option[] All => [_n, _r, _w, _pr, _pw, _dw];

    public RequestSettings Of(ParseResult parsed) => new(
        parsed.GetValue(_n), parsed.GetValue(_r), parsed.GetValue(_w), parsed.GetValue(_pr), parsed.GetValue(_pw), parsed.GetValue(_dw));
}
