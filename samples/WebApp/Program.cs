using System.Security.Claims;
using Dynamo.Caching;
using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Client.Schema;
using Dynamo.Client.Typed;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Hybrid;
using WebApp;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddDynamoClient(builder.Configuration.GetSection("ConnectionStrings:dynamo"));
builder.Services.AddDynamoCache("cache");
builder.Services.AddSession();
builder.Services.AddHybridCache();
builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToDynamo("shop.keys");
builder.Services.AddAuthentication().AddCookie();
builder.Services.AddHostedService<PriceInvalidation>();
builder.Services.AddDynamoBucket("cache", new BucketNeeds { Feed = TimeSpan.FromHours(1) });
// Each order is written once under an id of its own, so it has no siblings to resolve.
builder.Services.AddDynamoBucket("orders", DynamoCodec.Document<Order>(), resolver: ConflictResolver.Refuse<Order>());
builder.Services.AddDynamoBucket(
    "customers", DynamoCodec.Document<Customer>(),
    new() { Indexes = { ["email"] = new("email") { IgnoresCase = true } } },
    ConflictResolver.LastWriter((Customer customer) => customer.Updated));

var app = builder.Build();
app.UseSession();

app.MapGet("/visits", async (HttpContext http) =>
{
    await http.Session.LoadAsync();
    var visits = (http.Session.GetInt32("visits") ?? 0) + 1;
    http.Session.SetInt32("visits", visits);
    // The middleware would save after the response, and only log a failure.
    await http.Session.CommitAsync();
    return visits;
});

// An instance computes the price only if neither its own memory nor the cluster has it.
app.MapGet("/prices/{item}", (string item, HybridCache cache) =>
    cache.GetOrCreateAsync($"price:{item}", _ => ValueTask.FromResult(Random.Shared.Next())));

// Every instance accepts the cookie. A real login would check a password first.
app.MapPost("/login", (string name) => Results.SignIn(new(new ClaimsIdentity([new(ClaimTypes.Name, name)], "sample"))));
app.MapGet("/me", (ClaimsPrincipal user) => user.Identity?.Name is { } name ? Results.Text(name) : Results.Unauthorized());

// PriceInvalidation tells the other instances.
app.MapPut("/prices/{item}", (string item, int price, HybridCache cache) => cache.SetAsync($"price:{item}", price));

// Each request writes one key, and the cluster updates the index that samples/README.md declares.
app.MapPut("/customers/{id:maxlength(64)}", async (string id, string email, DynamoBucket<Customer> customers) =>
{
    if (!email.Contains('@')) return Results.BadRequest("email is not an e-mail address");
    await customers.OverwriteAsync(id, new Customer(email, DateTimeOffset.UtcNow));
    return Results.NoContent();
});
app.MapDelete("/customers/{id:maxlength(64)}", (string id, DynamoBucket<Customer> customers) => customers.RemoveAsync(id));
app.MapGet("/customers", async (string email, DynamoBucket<Customer> customers) =>
{
    try
    {
        return Results.Ok(await customers.DeclaredIndex("email").FindAsync(email).Select(match => match.Key).ToListAsync());
    }
    catch (DynamoException e) when (e.Code is "no-index" or "index-not-ready")
    {
        return Results.Problem(e.Message, statusCode: StatusCodes.Status503ServiceUnavailable);
    }
});

// A customer's orders are one collection, sorted by time. The id keeps orders of the same instant apart.
var orders = app.Services.GetRequiredService<DynamoBucket<Order>>();

app.MapPost("/customers/{customer}/orders", async (string customer, string item) =>
{
    var order = new Order(Guid.NewGuid(), DateTimeOffset.UtcNow, item);
    var sort = DynamoSortKey.FromParts(DynamoSortKey.FromTime(order.Placed), $"{order.Id}");
    await orders.Collection(customer).PutAsync(sort, order, DynamoContext.None);
    return order;
});

// The latest 20 orders. Pass `next` as `after` for the 20 before them.
app.MapGet("/customers/{customer}/orders", async (string customer, string after = "") =>
{
    try
    {
        var page = await orders.Collection(customer).QueryPageAsync(all => all with { Descending = true, Limit = 20 }, after);
        return Results.Ok(new { Orders = page.Items.Select(item => item.Value), page.Next });
    }
    catch (DynamoBadRequestException e)
    {
        return Results.BadRequest(e.Message);
    }
});

app.Run();
