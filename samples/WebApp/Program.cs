using Dynamo.Caching;
using Dynamo.Client;
using Microsoft.Extensions.Caching.Hybrid;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddDynamoClient(builder.Configuration.GetSection("ConnectionStrings:dynamo"));
builder.Services.AddDynamoCache();
builder.Services.AddSession();
builder.Services.AddHybridCache();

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

app.Run();
