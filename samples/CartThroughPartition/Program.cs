// The shopping cart of the Dynamo paper: both sides of a partition add an item, and neither item is lost.
using System.Text;
using Dynamo.Client;
using Dynamo.Testing;

await using var cluster = await TestCluster.StartAsync(4);
var phone = cluster.ClientAt(cluster.Nodes[0]);
var laptop = cluster.ClientAt(cluster.Nodes[3]);
await Add(phone, "book");
await cluster.AwaitConvergenceAsync();

await cluster.PartitionAsync(cluster.Nodes[0], cluster.Nodes[1]);
await Add(phone, "tea");
await Add(laptop, "lamp");

await cluster.HealAsync();
await cluster.AwaitConvergenceAsync();
Console.WriteLine(string.Join(" | ", Versions(await phone.GetAsync("cart")))); // book,lamp | book,tea
await Add(phone, "pen");
Console.WriteLine(string.Join(" | ", Versions(await laptop.GetAsync("cart")))); // book,lamp,pen,tea

// Merges all siblings. The context tells the store that the new cart replaces them.
static async Task Add(DynamoClient dynamo, string item)
{
    var cart = await dynamo.GetAsync("cart");
    var items = Versions(cart).SelectMany(version => version.Split(',')).Union([item]).Order();
    await dynamo.PutAsync("cart", Encoding.UTF8.GetBytes(string.Join(',', items)), cart.Context);
}

static IEnumerable<string> Versions(GetResult cart) => cart.Values.Select(v => Encoding.UTF8.GetString(v.Span)).Order();
