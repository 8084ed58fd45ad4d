using System.CommandLine;

namespace Dynamo.Bench;

/// <summary>An option that selects items of a list by their names, which commas separate.</summary>
/// <param name="usual">The default; null: all items.</param>
internal sealed class Choices<T>(string name, IReadOnlyList<T> all, Func<T, string> nameOf, string? usual = null)
{
    public Option<string?> Option { get; } = new(name)
    {
        Description = $"Any of {string.Join(", ", all.Select(nameOf))}. Default: {usual ?? "all"}.",
    };

    /// <exception cref="UsageException">A name is unknown.</exception>
    public IReadOnlyList<T> Of(ParseResult parsed) =>
        (parsed.GetValue(Option) ?? usual) is { } names ? BenchOptions.List(name, names, Find) : all;

    private T Find(string wanted)
    {
        foreach (var item in all)
        {
            if (nameOf(item) == wanted) return item;
        }
        throw new UsageException($"{name} {wanted}: there are {string.Join(", ", all.Select(nameOf))}");
    }
}
