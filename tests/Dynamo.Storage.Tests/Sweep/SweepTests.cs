using System.ComponentModel;
using Dynamo.Cluster.Tests;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests.Sweep;

[Trait("Level", "Gate")]
public sealed class SweepTests
{
    [CompilerFact]
    public async Task A_sample_of_the_sweep_passes()
    {
        await using var report = new StringWriter();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        Assert.True(await Program.RunPreloadedAsync(["12"], report, limit.Token) == 0, report.ToString());
    }

    [Fact]
    public async Task A_gap_leaves_out_the_records_that_were_written_after_a_damaged_file()
    {
        using var folder = new StoreFolder();
        var cases = (await FileSweep.CasesAsync(folder)).FindAll(c =>
            c.Name.Split(' ') is [_, "closed", var file, "flipped", ..]
            && file.EndsWith(".sst", StringComparison.Ordinal)
            && new FileInfo(Path.Combine(folder.Data, file)).Length is > 20_000 and < 100_000);
        var outcomes = new List<string>();
        foreach (var harm in cases) outcomes.Add(await harm.Run());
        Assert.Contains("has a gap", outcomes);
    }

    [Fact]
    public async Task The_loss_of_an_older_log_is_noticed_and_a_marked_copy_starts_without_it()
    {
        using var folder = new StoreFolder();
        var cases = await FileSweep.CasesAsync(folder);
        var logs = Directory.GetFiles(folder.Data, "*.log");
        Assert.Equal(2, logs.Length);
        foreach (var harm in (string[])["removed", "zeroed from 0", "flipped at 0"])
        {
            var name = $"rocksdb closed {Path.GetFileName(logs.Min())} {harm}";
            Assert.Equal("refused; as a copy has a gap", await cases.Single(c => c.Name == name).Run());
        }
    }
}

public sealed class CompilerFactAttribute : LinuxFactAttribute
{
    public CompilerFactAttribute()
    {
        try
        {
            if (Skip is null) SmallDisk.Run("cc", "-fsyntax-only", "-include", "gnu/libc-version.h", "-xc", "/dev/null");
        }
        catch (Exception e) when (e is IOException or Win32Exception)
        {
            Skip = "needs a C compiler (cc) and the headers of glibc";
        }
    }
}
