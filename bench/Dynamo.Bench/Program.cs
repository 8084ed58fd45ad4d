using System.CommandLine;
using Dynamo.Bench;
using Dynamo.Bench.Disk;
using Dynamo.Bench.Feed;
using Dynamo.Bench.Large;
using Dynamo.Bench.Paper;
using Dynamo.Bench.Ranges;
using Dynamo.Bench.Registers;
using Dynamo.Bench.Rivals;
using Dynamo.Bench.Tail;
using Dynamo.Bench.WarmUp;
using Dynamo.Remoting;

// All systems inherit what the product's programs choose for themselves.
BatchScheduling.Enable();

var root = new RootCommand("Measures the product beside other stores and other builds of itself.")
{
    LargeCommand.Create(), TailCommand.Create(), TailCommand.CreateChildCommand(),
    DiskCommand.Create(), RangesCommand.Create(), FeedCommand.Create(),
    RegistersCommand.Create(), WarmUpCommand.Create(), RivalsCommand.Create(),
    PaperCommand.Create(), NodeCommand.Create(),
};

var parsed = root.Parse(args);
if (parsed.Errors.Count > 0)
{
    Console.Error.WriteLine($"dynamo-bench: {parsed.Errors[0].Message.ReplaceLineEndings(" ")}");
    return 2;
}

try
{
    return await parsed.InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = TimeSpan.FromSeconds(60) });
}
catch (OperationCanceledException)
{
    Console.Error.WriteLine("dynamo-bench: interrupted");
    return 1;
}
catch (Exception e)
{
    Console.Error.WriteLine($"dynamo-bench: {e.Message.ReplaceLineEndings(" ")}");
    return e is UsageException ? 2 : 1;
}
