using System.CommandLine;
using Dynamo.Client.DataTypes;

namespace Dynamo.Cli.Commands.Data;

/// <summary>`dynamo flag`.</summary>
internal static class FlagCommand
{
    public static Command Create() => new("flag", "A boolean flag. If it is set and cleared concurrently, it stays set.")
    {
        DataCall.Update(new Command("on", "Sets the flag."), _ => DynamoUpdate.Switch(true)),
        DataCall.Update(new Command("off", "Clears the flag."), _ => DynamoUpdate.Switch(false)),
        DataCall.Get<FlagData>("flag"),
    };
}
