namespace Dynamo.Tests.Checker;

/// <summary>A complete backup is a read that sees every write, and every delete, that was acknowledged before it began.</summary>
/// <param name="history">Has ended.</param>
/// <param name="site">The data centre that was backed up.</param>
/// <param name="rule">The rule of backups, or that of points.</param>
public sealed class BackupRules(History history, Site? site, Rule rule = Rule.BackupHolds)
{
    private readonly ILookup<Key, Operation> _byKey = history.Operations.ToLookup(o => o.Key);
    private readonly Dictionary<string, BucketModel> _buckets =
        history.Buckets.Keys.ToDictionary(name => name, name => new BucketModel(history, name));

    /// <summary>The keys that can be judged. A flag does not show which update set it.</summary>
    public IEnumerable<Key> Keys => history.Keys.Where(key => key.Kind != KeyKind.Flag);

    /// <param name="start">When the backup's command began.</param>
    /// <param name="end">When it ended.</param>
    /// <param name="show">Records the backup's values of the key in a read, by <see cref="Values.Show"/>.</param>
    /// <returns>Null: the backup has the key as it should.</returns>
    public string? WhyWrong(Key key, double start, double end, Action<Operation> show)
    {
        var model = new KeyModel(key, [.. _byKey[key], .. _byKey[new Key(key.Bucket, "")]], _buckets[key.Bucket], history.ClockError);
        var read = new Operation(Verb.Get, key) { IsFinal = true, Ending = Ending.Ok, Start = start, End = end, Site = site };
        show(read);
        history.Tally.Judges(rule, model.LastOwed(read) is not null);
        if (model.Missing(read, read.Shown).FirstOrDefault(IsOwed) is { } missed) return $"as {read}: misses {missed}";
        foreach (var value in read.Shown.Select(model.ValueOf).OfType<Operation>())
        {
            if (value.Start > end) return $"as {read}: {value} began later";
            if (model.ReplacerOf(value, read) is { } by && IsOwed(by)) return $"as {read}: {value} was replaced by {by}";
        }
        return null;

        bool IsOwed(Operation write) => write.Site == site || site!.PromiseOf(write, start) is not null;
    }
}
