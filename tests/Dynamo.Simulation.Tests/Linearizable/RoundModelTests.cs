using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>The protocol of a linearizable key: the courses of rounds.txt, and random ones.</summary>
public sealed class RoundModelTests
{
    private const int RequestsPerRun = 6;
    private const int MaxSteps = 300;

    private static readonly Dictionary<string, ILookup<string, string>> Cases = ReadCases();

    private static readonly Dictionary<string, double> Rates = new()
    {
        ["deliver"] = 20,
        ["apply"] = 60,
        ["fail-commit"] = 0.3,
        ["late"] = 0.1,
        ["lag"] = 0.01,
        ["resume"] = 5,
        ["time-out"] = 0.05,
        ["give-up"] = 0.005,
        ["deadline"] = 1,
        ["repair"] = 0.03,
        ["stray"] = 0.05,
        ["lose-disk"] = 0.1,
        ["hear"] = 2,
        ["hear-all"] = 2,
        ["hand-off"] = 0.1,
        ["grace-passes"] = 50,
        ["reap"] = 2,
        ["expire"] = 0.2,
        ["get"] = 1,
        ["claim"] = 0.5,
        ["lease"] = 0.2,
        ["swap"] = 0.5,
        ["delete"] = 0.5,
        ["put"] = 0.2,
        ["restore"] = 0.1,
    };

    public static TheoryData<string> Titles => [.. Cases.Keys];

    public static TheoryData<string> Rings => ["012", "01234", "012>312", "012>342", "012>345"];

    [Theory]
    [MemberData(nameof(Titles))]
    public void A_course_ends_as_its_case_says_and_breaks_a_promise_without_its_rule(string title)
    {
        var lines = Cases[title];
        var model = Play(lines, RoundRule.None);
        Assert.Null(model.Violation());
        Assert.Equal(lines["ends"].Single(), string.Join(' ', model.Requests.Select(EndingOf)));
        foreach (var rule in lines["needs"]) Assert.NotNull(Play(lines, Enum.Parse<RoundRule>(rule)).Violation());
    }

    [Fact]
    public void Each_rule_has_a_case() =>
        Assert.Empty(Enum.GetNames<RoundRule>().Skip(1).Except(Cases.Values.SelectMany(lines => lines["needs"])));

    [Theory]
    [MemberData(nameof(Rings))]
    public void Random_courses_keep_the_promises(string ring) => Walk(ring, seeds: 100);

    [Theory]
    [MemberData(nameof(Rings))]
    [Trait("Level", "Soak")]
    public void Many_random_courses_keep_the_promises(string ring) => Walk(ring, seeds: 10_000);

    private static Dictionary<string, ILookup<string, string>> ReadCases()
    {
        using var file = new StreamReader(typeof(RoundModelTests).Assembly.GetManifestResourceStream("rounds.txt")!);
        return file.ReadToEnd().Split("\n== ").Skip(1).Select(text => text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            .ToDictionary(
                lines => lines[0].Trim(),
                lines =>
                    lines.Skip(1).Select(line => line.Trim().Split(' ', 2)).ToLookup(words => words[0], words => words[1]));
    }

    private static string EndingOf(ModelRequest request) => request.Record switch
    {
        _ when !request.IsOver => "open",
        { Verb: Verb.Get, IsOk: true } get => get.Shown is [var number] ? $"saw-{number - 1}" : "saw-none",
        var other => $"{other.Ending}".ToLowerInvariant(),
    };

    // A word that cannot happen is skipped: the rule that the case is about often prevents it.
    private static RoundModel Play(ILookup<string, string> lines, RoundRule without)
    {
        var model = new RoundModel(new ModelRing(lines["ring"].SingleOrDefault("012")), without);
        foreach (var word in lines["course"].SelectMany(line => line.Split(' ')))
        {
            if (word.Split(':') is not [var number, var steps])
                model.Actions().FirstOrDefault(action => action.Name == word).Run?.Invoke();
            else if (model.Requests.ElementAtOrDefault(int.Parse(number)) is { } request)
                Array.ForEach(steps.Split('.'), step => Take(request, step));
            if (model.Violation() is not null) break;
        }
        return model;
    }

    private static void Take(ModelRequest request, string step)
    {
        var serial = request.Serial;
        foreach (var letter in step)
        {
            var asks = request.InFlight.FindAll(ask => ask.Serial == serial);
            var own = asks.Find(ask => ask.Request.IsOwn);
            if (letter == 'x') request.GiveUp();
            else if (letter == 'd') request.PassDeadline();
            else if (letter == 'l') request.ChaseLateVotes();
            else if (letter == 'a' && own is not null) request.Apply(own);
            else if (letter == 'f' && own is not null) request.FailCommit(own);
            else if (letter != 'r' && asks.Find(ask => ask.Node.Name == $"{letter}") is { } ask) request.Deliver(ask);
            if (letter != 'r') continue;
            asks.ForEach(request.TimeOut);
            request.Resume();
            serial = request.Serial;
        }
    }

    private static void Walk(string owners, int seeds)
    {
        var (ring, decided, lostWhileMoving) = (new ModelRing(owners), 0, 0);
        for (var seed = 0; seed < seeds; seed++)
        {
            var (model, course) = Walk(ring, new Random(seed));
            Assert.True(model.Violation() is null, $"seed {seed}: {model.Violation()}\n{string.Join(' ', course)}");
            decided += model.Requests.Count(request => request.Record is { IsWrite: true, IsOk: true });
            if (LosesDiskWhileMoving(course)) lostWhileMoving++;
        }
        Assert.True(!ring.Changes || lostWhileMoving >= seeds / 100, $"only {lostWhileMoving} moves met a lost disk");
        Assert.True(decided >= seeds / 10, $"only {decided} writes succeeded, so the courses show little");
    }

    // Between the first news of the plan and a receiver's report, and after a step that spread before its sync.
    private static bool LosesDiskWhileMoving(List<string> course)
    {
        var kinds = course.ConvertAll(KindOf);
        var began = Math.Max(kinds.IndexOf("hear"), kinds.IndexOf("apply"));
        return kinds.Take(kinds.LastIndexOf("report")).Skip(began).Contains("lose-disk");
    }

    // Each action has a speed of its own, and a few are held back for long: some messages are very late.
    private static (RoundModel Model, List<string> Course) Walk(ModelRing ring, Random random)
    {
        var (model, course) = (new RoundModel(ring, RoundRule.None, random), new List<string>());
        var speeds = new Dictionary<string, double>();
        var stalls = 0.05 + (0.25 * random.NextDouble());
        while (course.Count < MaxSteps
            && (model.Requests.Count < RequestsPerRun || !model.Requests.All(request => request.IsOver)))
        {
            var actions = model.Actions().Where(action => IsAllowed(KindOf(action.Name))).Concat(StepsOf(model)).ToArray();
            var left = random.NextDouble() * actions.Sum(action => SpeedOf(action.Name));
            var (name, run) = actions.FirstOrDefault(action => (left -= SpeedOf(action.Name)) <= 0, actions[^1]);
            var ended = model.Requests.Count(request => request.IsOver);
            run();
            course.Add(name);
            if (KindOf(name) is "repair" or "stray") speeds[name] /= 10;
            if (model.Requests.Count(request => request.IsOver) > ended && model.Violation() is not null) break;
        }
        return (model, course);

        bool IsAllowed(string kind) => kind switch
        {
            "lose-disk" => model.LostDisks < 2,
            "get" or "claim" or "lease" or "swap" or "delete" or "put" or "restore" => model.Requests.Count < RequestsPerRun,
            "grace-passes" => !ring.Changes,
            _ => true,
        };

        double SpeedOf(string name) => speeds.TryGetValue(name, out var speed) ? speed
            : speeds[name] = Rates.GetValueOrDefault(KindOf(name), 20)
                * Math.Pow(10, random.NextDouble() < stalls ? -1.5 - (2 * random.NextDouble()) : random.NextDouble() - 0.5);
    }

    private static string KindOf(string action) => action.Split('@')[0].Replace("queue-", "", StringComparison.Ordinal);

    private static IEnumerable<(string Name, Action Run)> StepsOf(RoundModel model)
    {
        foreach (var (i, request) in model.Requests.Index())
        {
            foreach (var ask in request.InFlight)
            {
                var step = $"{i}:{ask.Request.Step}{ask.Serial}>{ask.Node}";
                yield return ($"deliver@{step}", () => request.Deliver(ask));
                if (request.MayApply(ask)) yield return ($"apply@{step}", () => request.Apply(ask));
                if (request.At.Unsynced.Contains(ask))
                    yield return ($"fail-commit@{step}", () => request.FailCommit(ask));
                if (!request.IsOver && ask.Serial == request.Serial)
                    yield return ($"time-out@{step}", () => request.TimeOut(ask));
            }
            if (!request.IsOverdue && request.InFlight.Exists(request.At.Unsynced.Contains))
                yield return ($"deadline@{i}", request.PassDeadline);
            if (request.IsPaused) yield return ($"resume@{i}", request.Resume);
            if (request.IsOver || !request.HasBegun) continue;
            yield return ($"late@{i}", request.ChaseLateVotes);
            yield return ($"lag@{i}", () => request.HasFasterPeer = !request.HasFasterPeer);
            yield return ($"give-up@{i}", request.GiveUp);
        }
    }
}
