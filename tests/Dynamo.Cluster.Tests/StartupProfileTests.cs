namespace Dynamo.Cluster.Tests;

[Collection(Crowd.Nodes)]
public sealed class StartupProfileTests
{
    [Fact]
    public async Task A_command_works_whatever_became_of_its_profile_and_leaves_no_other_file()
    {
        using var dynamo = new Cli();
        var folder = Path.Combine(dynamo.Cache, "akkadynamo");
        var profile = Path.Combine(folder, "get.profile");
        Assert.Equal(0, (await dynamo.RunAsync("up", "--detach", "--nodes", "1", "--port", $"{Cli.FreePorts(1)}")).Status);
        await File.WriteAllTextAsync(dynamo.Cache, "no folder can be made here");
        Assert.Equal(0, (await dynamo.RunAsync("put", "cart", "apple", "--timeout", "1m")).Status);
        File.Delete(dynamo.Cache);

        await Task.WhenAll(GetAsync(), GetAsync(), GetAsync());
        var recorded = await File.ReadAllBytesAsync(profile);
        Assert.Equal(2, (await dynamo.RunAsync("get", "--no-such-option")).Status);
        Assert.Equal(recorded, await File.ReadAllBytesAsync(profile));

        // A power cut can truncate the file, or leave zeros in it.
        var half = recorded[..(recorded.Length / 2)];
        foreach (var damaged in (byte[][])[[], half, [.. half, .. new byte[half.Length]]])
        {
            await File.WriteAllBytesAsync(profile, damaged);
            await GetAsync();
            Assert.NotEqual(damaged, await File.ReadAllBytesAsync(profile));
        }
        Assert.Equal([profile], Directory.GetFiles(folder));

        async Task GetAsync() =>
            Assert.Equal(new Outcome(0, "apple\n", ""), await dynamo.RunAsync("get", "cart", "--timeout", "1m"));
    }
}
