using System.Runtime.CompilerServices;
using System.Text;
using Dynamo.Client;
using Dynamo.Tests.Support;

namespace Dynamo.Cluster.Tests;

/// <summary>samples/python, on the shared cluster.</summary>
public sealed partial class DataCommandsTests
{
    [PythonFact]
    public async Task The_Python_sample_merges_siblings_and_replaces_them()
    {
        await using var dynamo = await Cli.ConnectAsync(await nodes.Cli.AddressesAsync());
        var (key, node) = (new DynamoKey("zoë/1", "carts"), await nodes.Cli.HttpAsync());
        Assert.Equal("1 apple\n", await CartAsync("apple"));
        await dynamo.PutAsync(key, """{"lines":{"x":"apple"},"coupon":"tea"}"""u8.ToArray(), DynamoContext.None);
        Assert.Equal("merged 2 siblings\n2 apple, 1 fig\n", await CartAsync("fig"));

        var stored = await dynamo.GetAsync(key);
        Assert.Contains("\"coupon\": \"tea\"", Encoding.UTF8.GetString(Assert.Single(stored.Values).Span), StringComparison.Ordinal);
        Assert.Equal("application/json", stored.Metadata[0].ContentType);
        await dynamo.RemoveAsync(key);
        Assert.Equal("1 pear\n", await CartAsync("pear"));
        await dynamo.OverwriteAsync(key, """{"lines":{}}"""u8.ToArray(), new(Ttl: TimeSpan.FromHours(1)));
        Assert.Equal("1 plum\n", await CartAsync("plum"));
        Assert.NotNull((await dynamo.GetAsync(key)).Metadata[0].Ttl);

        async Task<string> CartAsync(string item, [CallerFilePath] string here = "")
        {
            var sample = Path.GetFullPath($"{here}/../../../samples/python/cart.py");
            var ran = await nodes.Cli.PasteAsync($"no_proxy='*' DYNAMO_URL={node} python3 -B '{sample}' zoë/1 {item}");
            Assert.True(ran.Status == 0, ran.Errors);
            return ran.Output;
        }
    }
}
