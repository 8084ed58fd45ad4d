namespace Dynamo.Cluster.Tests;

/// <summary>Moves users between cities through the serving versions of the shop, and checks every lookup.</summary>
internal sealed class ShopCustomers
{
    // No multiple of the number of cities or versions, so that each user moves, and is written by each version.
    private const int UserCount = 7;
    private static readonly string[] Cities = ["Oslo", "Rome", "Lima"];

    // In the order of their last change.
    private readonly List<(string Name, string City)> _users = [];
    private int _moves;

    /// <summary>Sends requests until a step of the deployment has ended, and then moves each user once more.</summary>
    public async Task ShopDuringAsync(Task step, params ShopVersion[] serving)
    {
        while (!step.IsCompleted) await MoveAsync(serving);
        await step;
        for (var i = 0; i < UserCount; i++) await MoveAsync(serving);
    }

    private async Task MoveAsync(ShopVersion[] serving)
    {
        _moves++;
        var id = $"u{_moves % UserCount}";
        var name = $"Name-{id}";
        await serving[_moves % serving.Length].RegisterAsync(id, name, Cities[_moves % Cities.Length]);
        _users.RemoveAll(user => user.Name == name);
        _users.Add((name, Cities[_moves % Cities.Length]));
        foreach (var shop in serving)
        {
            foreach (var city in Cities) await CheckCityAsync(shop, city);
            if (shop.IsSecond) Assert.Equal([id], await shop.FindAsync($"/names/{name.ToUpperInvariant()}"));
        }
    }

    private async Task CheckCityAsync(ShopVersion shop, string city)
    {
        var expected = _users.Where(user => user.City == city).Select(user => user.Name);
        var found = await shop.FindAsync($"/users?city={city.ToUpperInvariant()}");
        if (shop.IsSecond) Assert.Equal(expected, found);
        else Assert.Equal(expected.Order(StringComparer.Ordinal), found.Order(StringComparer.Ordinal));
    }
}
