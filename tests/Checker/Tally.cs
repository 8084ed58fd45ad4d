using System.Collections.Concurrent;

namespace Dynamo.Tests.Checker;

/// <summary>Counts how often each rule judged a response, and how many violations each excuse let pass.</summary>
public sealed class Tally
{
    private readonly ConcurrentDictionary<string, int> _counts = [];
    private readonly HashSet<Excuse> _granted = [];
    private Excuse? _withheld;

    /// <summary>By "rule" and by "rule excuse".</summary>
    public IReadOnlyDictionary<string, int> Counts => _counts;

    public IEnumerable<Rule> IdleRules => Enum.GetValues<Rule>().Where(rule => CountOf(rule) == 0);

    /// <summary>Of all rules and excuses.</summary>
    public int Total => _counts.Values.Sum();

    /// <summary>False while <see cref="Audit"/> repeats a check.</summary>
    public bool IsCounting => _withheld is null;

    public static Tally Sum(IEnumerable<IReadOnlyDictionary<string, int>> runs)
    {
        var sum = new Tally();
        foreach (var (name, count) in runs.SelectMany(run => run)) sum.Add(name, count);
        return sum;
    }

    public int CountOf(Rule rule) => _counts.GetValueOrDefault($"{rule}");

    public int CountOf(Rule rule, Excuse excuse) => _counts.GetValueOrDefault($"{rule} {excuse}");

    /// <summary>Counts a case in which the rule demands something, so that the product could have broken the rule.</summary>
    /// <returns><paramref name="applies"/></returns>
    public bool Judges(Rule rule, bool applies = true)
    {
        if (applies && IsCounting) Add(rule.ToString(), 1);
        return applies;
    }

    /// <summary>Call once the rule is found broken: counts the violation as excused.</summary>
    /// <returns><paramref name="applies"/></returns>
    public bool Excuses(Rule rule, Excuse excuse, bool applies)
    {
        if (applies && IsCounting) Add($"{rule} {excuse}", 1);
        return applies;
    }

    /// <summary>An excuse within a model, which cannot tell whether any verdict depends on it; see <see cref="Audit"/>.</summary>
    public bool Grants(Excuse excuse, bool applies)
    {
        if (!applies || excuse == _withheld) return false;
        _granted.Add(excuse);
        return true;
    }

    /// <summary>Runs a check, repeats it without each excuse that it was granted, and counts the additional violations.</summary>
    public Violation[] Audit(Func<IEnumerable<Violation>> check)
    {
        _granted.Clear();
        Violation[] found = [.. check()];
        foreach (var excuse in _granted.ToArray())
        {
            _withheld = excuse;
            foreach (var violation in check().ExceptBy(found.Select(known => $"{known}"), other => $"{other}"))
                Add($"{violation.Rule} {excuse}", 1);
        }
        _withheld = null;
        return found;
    }

    public override string ToString() => "| rule | judged | excused |\n|---|---|---|\n" + string.Concat(
        from rule in Enum.GetValues<Rule>()
        let excused = Enum.GetValues<Excuse>().Where(excuse => CountOf(rule, excuse) > 0)
        select $"| {rule} | {CountOf(rule)} | {string.Join(", ", excused.Select(e => $"{CountOf(rule, e)} {e}"))} |\n");

    private void Add(string name, int count) => _counts.AddOrUpdate(name, count, (_, sum) => sum + count);
}
