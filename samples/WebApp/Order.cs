namespace WebApp;

internal sealed record Order(Guid Id, DateTimeOffset Placed, string Item);
