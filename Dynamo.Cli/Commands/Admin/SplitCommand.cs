using System.CommandLine;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin split`.</summary>
internal static class SplitCommand
{
    public static Command Create() => AdminCall.Make(
        new Command("split", "Stages a doubling of the partition count, which moves no record."), async call =>
        {
            var (contact, _) = await call.FindFormedAsync();
            await call.Admin.SplitAsync(contact, call.Timeout, call.Cancellation);
            return await Changes.SayAsync(call, contact);
        });
}
