namespace WebApp;

internal sealed record Customer(string Email, DateTimeOffset Updated);
