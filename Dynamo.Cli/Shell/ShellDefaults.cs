using System.CommandLine;
using Dynamo.Cli.Shared;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Shell;

/// <summary>The options that a shell adds to each command that has them, unless the line gives them itself.</summary>
/// <param name="given">The shell's own options. A flag has no value.</param>
internal sealed class ShellDefaults(RootCommand root, List<(string Name, string? Value)> given)
{
    private const string BucketOption = "--bucket";

    private string? _used;

    /// <summary>The bucket of `use` or of the shell's --bucket; null: neither was given.</summary>
    public string? Bucket => _used ?? given.Find(option => option.Name == BucketOption).Value;

    /// <summary>Sets the bucket of later data commands.</summary>
    /// <param name="arguments">The words after `use`.</param>
    /// <exception cref="UsageException">The words are not one bucket's name.</exception>
    public void Use(string[] arguments)
    {
        if (arguments is not [var bucket]) throw new UsageException("expected 'use BUCKET'. Quote a name that has spaces");
        if (StorageKey.WhyNotBucket(bucket) is { } reason) throw new UsageException(reason);
        given.RemoveAll(option => option.Name == BucketOption);
        _used = bucket;
    }

    /// <summary>The words of a line, with the defaults before any "--".</summary>
    public string[] AddTo(string[] words)
    {
        var options = words.TakeWhile(word => word != "--").ToArray();
        return [.. options, .. MissingIn(options), .. words[options.Length..]];
    }

    private IEnumerable<string> MissingIn(string[] words)
    {
        var known = Invocation.Parse(root, words).CommandResult.Command.Options.Select(option => option.Name).ToHashSet();
        // For admin commands, --bucket changes the meaning: it would turn a whole restore into that of one bucket.
        var defaults = _used is null || words is ["admin", ..] ? given : given.Append((BucketOption, _used));
        foreach (var (name, value) in defaults)
        {
            if (!known.Contains(name) || words.Any(word => word.Split('=')[0] == name)) continue;
            yield return name;
            if (value is not null) yield return value;
        }
    }
}
