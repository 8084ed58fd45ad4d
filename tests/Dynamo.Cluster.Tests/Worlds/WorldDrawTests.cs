namespace Dynamo.Cluster.Tests.Worlds;

[Trait("Level", "Quick")]
public sealed class WorldDrawTests
{
    private static readonly int[] Seeds = [.. Enumerable.Range(1, 300)];

    [Fact]
    public void A_third_of_the_worlds_have_no_faults() =>
        Assert.Equal(Seeds.Length / 3, Seeds.Count(seed => Draw(seed).Faults.Count == 0));

    [Fact]
    public void The_seeds_reach_every_size_of_machine_and_cluster()
    {
        Assert.Equal([1, 2, 8, 32], Seeds.Select(seed => Draw(seed).Cpus).Distinct().Order());
        Assert.Equal([1, 2, 3, 4, 5], Seeds.Select(seed => Draw(seed).Nodes).Distinct().Order());
    }

    [Fact]
    public void A_forced_value_leaves_the_other_values_as_they_were() => Assert.All(Seeds, seed => Assert.Equal(
        $"{Draw(seed)}".Replace($"cpus={Draw(seed).Cpus} ", "cpus=32 ", StringComparison.Ordinal), $"{Draw(seed, "cpus=32")}"));

    [Fact]
    public void The_printed_values_draw_the_same_world() =>
        Assert.All(Seeds, seed => Assert.Equal($"{Draw(seed)}", $"{Draw(seed + 1, $"{Draw(seed)}".Split(' '))}"));

    [Theory]
    [InlineData("cpus=3", "cannot have cpus=3: choose from 1, 2, 8, 32")]
    [InlineData("cores=2", "a world has no value 'cores'")]
    [InlineData("nodes=1 faults=cut", "cannot have faults=cut")]
    [InlineData("cpus", "needs NAME=VALUE")]
    public void An_impossible_value_is_refused(string values, string message) => Assert.Contains(
        message, Assert.Throws<FormatException>(() => Draw(1, values.Split(' '))).Message, StringComparison.Ordinal);

    private static WorldDraw Draw(int seed, params string[] forced) => new(seed, WorldDraw.Parse(forced));
}
