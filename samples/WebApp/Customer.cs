namespace WebApp;

internal sealed record Customer(string Email, DateTimeOffset Updated)
{
    /// <summary>The address and the id form a key of the lookup, and keys have a maximum length.</summary>
    public static bool IsEmail(string? text) => text is { Length: <= 254 } && text.Contains('@');
}
