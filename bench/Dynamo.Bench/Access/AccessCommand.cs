using System.CommandLine;
using System.Text;
using Dynamo.Core.Access;
using Dynamo.Core.Measurement;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Bench.Access;

/// <summary>
/// The CPU time that grants and top add to a request. It is measured in this process, because it is less than the
/// difference between two runs of a cluster.
/// </summary>
internal static class AccessCommand
{
    private const int Keys = 1_000_000, Teams = 100, Passes = 5;

    // 20,000 requests a second, which decides how many are sampled.
    private static readonly TimeSpan Interval = TimeSpan.FromMicroseconds(50);

    public static Command Create()
    {
        var command = new Command("access", "Measures the CPU time that grants and top add to a request.");
        command.SetAction(_ => Run());
        return command;
    }

    private static void Run()
    {
        var grants = Enumerable.Range(0, 5 * Teams)
            .Select(i => new Grant($"cert:ca/team{i % Teams}", AccessRight.Write, $"t{i}.", GrantScope.Prefix));
        var state = new GrantChange([.. grants]).ApplyTo(ClusterState.Empty with { Header = new(FeatureLevel.V090) }, 0).State;
        var (policy, top, credential) = (new AccessPolicy(state.Entries, "east"), new TopSketch(), "cert:ca/team7");
        var requests = Enumerable.Range(0, Keys)
            .Select(i => new GetRequest(i, StorageKey.Of("t7.carts", Encoding.UTF8.GetBytes($"{i}")), new(), 0)).ToArray();
        var (now, replies) = (TimeSpan.Zero, new ClientReplies([new GetReply(0, [], default, 2)], 0));

        Measure("grants", request =>
        {
            if (MessageRights.WhyNot(request, policy.RightsOf(credential)!) is { } refusal) throw new BenchException(refusal);
            MessageRights.Redact(replies, policy.RightsOf(credential)!);
        });
        Measure("top, by key", request => top.AddRequest(request.Key, 100, 100, 1, now += Interval));
        Measure("top, by credential", _ => top.AddCaller(credential, 1, 0, now += Interval));

        void Measure(string name, Action<GetRequest> work)
        {
            Turn();
            Console.WriteLine($"{name}: {Spread.Of(Enumerable.Range(0, Spread.Repeats).Select(_ => Turn()))} ns per request");

            double Turn()
            {
                var before = Environment.CpuUsage.TotalTime;
                for (var pass = 0; pass < Passes; pass++) Array.ForEach(requests, work);
                return (Environment.CpuUsage.TotalTime - before).TotalNanoseconds / (Passes * Keys);
            }
        }
    }
}
