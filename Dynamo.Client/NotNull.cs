using System.Runtime.CompilerServices;

namespace Dynamo.Client;

/// <summary><see cref="ArgumentNullException.ThrowIfNull(object, string)"/> as an expression.</summary>
internal static class NotNull
{
    public static T Of<T>(T? argument, [CallerArgumentExpression(nameof(argument))] string? name = null)
        where T : class => argument ?? throw new ArgumentNullException(name);
}
