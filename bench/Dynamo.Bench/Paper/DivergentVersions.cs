namespace Dynamo.Bench.Paper;

/// <summary>Section 6.3: how many versions the gets of shopping carts see.</summary>
internal static class DivergentVersions
{
    public static async Task RunAsync(PaperOptions options, CancellationToken cancellation)
    {
        var seconds = options.CartSeconds;
        var faultTime = TimeSpan.FromSeconds(seconds / 2.0);
        Console.WriteLine($"Here: {RelayedCluster.Nodes} nodes, and {Carts.VisitsPerSecond} read-modify-writes a second "
            + $"on {Carts.Count:N0} carts. A row lasts {seconds} s, and a fault its first half.");
        MarkdownTable.Begin(
            "Share of the successful gets", "One version", "Two", "Three", "Four or more", "None", "Successful gets",
            "Failed gets; puts");
        // These are the paper's figures, which do not add up to 100 %.
        MarkdownTable.Row("The paper, 24 hours", "99.94 %", "0.00057 %", "0.00047 %", "0.00009 %", "", "", "");

        await using var cluster = await RelayedCluster.StartAsync(options.Build, cancellation);
        using var carts = new Carts(cluster, options.Data, cancellation);
        await carts.FillAsync();
        Print("One writer a cart", await carts.ShopAsync(seconds));

        var robots = carts.RunRobotsAsync(seconds);
        var shoppers = await carts.ShopAsync(seconds);
        Print($"The same, and {Carts.Robots} busy writers of one more cart", shoppers.Concat(await robots));
        Print("That cart alone", await robots);

        Print("One writer a cart, a node killed", await ShopThroughAsync(cluster.KillForAsync(faultTime)));
        // Resolves the siblings that the kill has left, so that the next row does not count them.
        await carts.FillAsync();
        var sides = $"{RelayedCluster.Minority} nodes cut off from {RelayedCluster.Nodes - RelayedCluster.Minority}";
        Print($"One writer a cart, {sides}", await ShopThroughAsync(cluster.PartitionForAsync(faultTime)));

        async Task<IEnumerable<CartVisit>> ShopThroughAsync(Task fault)
        {
            var visits = carts.ShopAsync(seconds);
            await Task.WhenAll(visits, fault);
            return await visits;
        }
    }

    private static void Print(string name, IEnumerable<CartVisit> all)
    {
        CartVisit[] visits = [.. all];
        int[] seen = [.. visits.Select(visit => visit.Versions).OfType<int>()];
        if (seen.Length == 0) throw new BenchException($"{name}: every get failed");
        var failedGets = visits.Length - seen.Length;
        var failedPuts = visits.Count(visit => !visit.IsWritten) - failedGets;
        MarkdownTable.Row(
            name, Share(1, 1), Share(2, 2), Share(3, 3), Share(4, int.MaxValue), Share(0, 0), $"{seen.Length:N0}",
            $"{failedGets:N0}; {failedPuts:N0}");

        string Share(int min, int max) =>
            $"{(double)seen.Count(versions => versions >= min && versions <= max) / seen.Length:P2}";
    }
}
