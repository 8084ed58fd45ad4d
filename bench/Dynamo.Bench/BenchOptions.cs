using System.CommandLine;

namespace Dynamo.Bench;

/// <summary>The options that several commands have.</summary>
internal static class BenchOptions
{
    public static Option<int> Number(string name, string description, int usual, int min, int max)
    {
        var option = new Option<int>(name) { Description = $"{description} {min} to {max}.", DefaultValueFactory = _ => usual };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, out var value) && (value < min || value > max)) result.AddError($"{name} {value} is not from {min} to {max}.");
        });
        return option;
    }

    public static Option<string?> Builds() =>
        new("--dynamo") { Description = $"Builds of the product: folders with a dynamo program, each as PATH or LABEL=PATH; '{Build.Here}' (default) is this tree's build." };

    public static Option<string> OneBuild() =>
        new("--dynamo") { Description = $"The folder of a published build of the product; '{Build.Here}' is this tree's build.", DefaultValueFactory = _ => Build.Here };

    internal static T[] List<T>(string option, string text, Func<string, T> parse)
    {
        var items = text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(parse).Distinct().ToArray();
        return items.Length > 0 ? items : throw new UsageException($"{option} is empty");
    }
}
