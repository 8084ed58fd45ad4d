using System.CommandLine;
using Dynamo.Cli.Bench;
using Dynamo.Cli.Options;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Commands;

/// <summary>What `dynamo bench` lets the users of a cluster do.</summary>
internal sealed class BenchOptions
{
    private const int UsualInFlight = 64;
    private const int UsualInFlightAtRate = 1000;

    private readonly Argument<string> _workload = new("workload")
    {
        Description = "put, get, or mix (half and half); or one of YCSB's: a (half reads, half updates), b (95 % reads, 5 % updates), c (reads), "
            + "d (95 % reads, most of them of the latest keys, 5 % inserts), f (half reads, half read-modify-writes).",
    };

    private readonly Option<string?> _distribution = new("--distribution")
    {
        Description = "Key distribution: uniform, zipfian or latest. Default: uniform for put, get and mix, latest for d, otherwise zipfian.",
    };

    private readonly Option<int> _keys = Number("--keys", 10_000, 1, 10_000_000, "Number of keys.");
    private readonly Option<int> _valueSize = Number("--value-size", 100, 0, 8 << 20, "Value size in bytes.");
    private readonly Option<int> _clients = Number("--clients", 1, 1, 100, "Client instances, each with its own connections.");

    private readonly Option<int?> _inFlight = Checked(new Option<int?>("--in-flight")
    {
        Description = $"Maximum concurrent operations, 1 to 100000. Default {UsualInFlight}, or {UsualInFlightAtRate} with --rate.",
    }, 1, 100_000);

    private readonly Option<int?> _rate = Checked(new Option<int?>("--rate")
    {
        Description = "Open-loop load in operations per second, 1 to 1000000. Latency is measured from the scheduled start "
            + "(no coordinated omission).",
    }, 1, 1_000_000);

    private readonly Option<int> _seconds = Number("--seconds", 10, 1, 86_400, "Seconds to measure.");
    private readonly Option<int> _warmup = Number("--warm-up", 3, 0, 3600, "Warm-up seconds. A newly started node needs about 20.");
    private readonly Option<string?> _prefix = new("--prefix") { Description = "Prefix of the keys. Default: unique to this run." };
    private readonly Option<bool> _noFill = CommandLine.Flag("--no-fill", "Skip loading the keys. Except for put, needs an earlier run with the same --prefix and --keys.");

    public BenchOptions()
    {
        _workload.AcceptOnlyFromAmong([.. Workload.All.Select(w => w.Name)]);
        _distribution.AcceptOnlyFromAmong([.. Enum.GetNames<Distribution>().Select(name => name.ToLowerInvariant())]);
    }

    public void AddTo(Command command)
    {
        command.Arguments.Add(_workload);
        foreach (var option in new Option[] { _distribution, _keys, _valueSize, _clients, _inFlight, _rate, _seconds, _warmup, _prefix, _noFill }) command.Options.Add(option);
    }

    /// <exception cref="UsageException">Two options exclude each other.</exception>
    public BenchPlan Of(ParseResult parsed, bool isClusterNew)
    {
        var workload = Workload.All.Single(w => w.Name == parsed.GetValue(_workload));
        var (prefix, noFill, rate) = (parsed.GetValue(_prefix), parsed.GetValue(_noFill), parsed.GetValue(_rate));
        if (noFill && (isClusterNew || prefix is null)) throw new UsageException("--no-fill needs --prefix of an earlier run on the same cluster");
        return new BenchPlan(
            workload, parsed.GetValue(_distribution) is { } distribution ? Enum.Parse<Distribution>(distribution, ignoreCase: true) : workload.Distribution,
            parsed.GetValue(_keys), prefix ?? $"bench-{Guid.NewGuid():n}"[..14], IsPrefixNew: isClusterNew || prefix is null, workload.NeedsKeys && !noFill,
            parsed.GetValue(_valueSize), parsed.GetValue(_clients), parsed.GetValue(_inFlight) ?? (rate is null ? UsualInFlight : UsualInFlightAtRate), rate,
            TimeSpan.FromSeconds(parsed.GetValue(_warmup)), TimeSpan.FromSeconds(parsed.GetValue(_seconds)));
    }

    private static Option<int> Number(string name, int usual, int min, int max, string description) =>
        Checked(new Option<int>(name) { Description = $"{description} {min} to {max}, default {usual}.", DefaultValueFactory = _ => usual }, min, max);

    private static Option<T> Checked<T>(Option<T> option, int min, int max)
    {
        option.Validators.Add(result =>
        {
            if (result.Tokens.Count == 1 && int.TryParse(result.Tokens[0].Value, out var value) && (value < min || value > max))
                result.AddError($"{option.Name} must be between {min} and {max} (got {value}).");
        });
        return option;
    }
}
