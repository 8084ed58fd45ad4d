using System.Numerics;
using System.Reflection;

namespace Dynamo.Client.Typed.DocumentJson;

/// <summary>How coarsely a numeric type with fractions may round a number.</summary>
/// <param name="Bits">The significant bits that the type keeps. A finer type counts as a <c>float</c>.</param>
internal readonly record struct NumberPrecision(int Bits)
{
    private const int FloatBits = 24;

    private static readonly MethodInfo Measure =
        typeof(NumberPrecision).GetMethod(nameof(BitsOf), BindingFlags.NonPublic | BindingFlags.Static)!;

    /// <summary>The type keeps every number of so many digits.</summary>
    public int SafeDigits => (int)((Bits - 1) * Math.Log10(2));

    /// <returns>Null: none of the types is a number with fractions.</returns>
    public static NumberPrecision? CoarsestOf(IEnumerable<Type> types)
    {
        var bits = types.Where(IsNumber).Min(type => (int?)Measure.MakeGenericMethod(type).Invoke(null, null));
        return bits is null ? null : new(bits.Value);
    }

    /// <summary>Whether the type may turn the one number into the other.</summary>
    public bool MayRound(double stored, double written)
    {
        // Both the read and the shortest text of its result may be off by half a step.
        var relativeError = Math.ScaleB(4, -Bits);
        var errorNearZero = relativeError * relativeError;
        return double.IsInfinity(written) || Math.Abs(stored - written) <= (relativeError * Math.Abs(stored)) + errorNearZero;
    }

    private static bool IsNumber(Type type) => type.GetInterfaces().Any(implemented =>
        implemented.IsGenericType && implemented.GetGenericTypeDefinition() == typeof(INumberBase<>)
        && implemented.GenericTypeArguments[0] == type);

    /// <returns>Null: the type is an integer, whose read fails if a number does not fit.</returns>
    private static int? BitsOf<T>()
        where T : INumberBase<T>
    {
        var two = T.One + T.One;
        var step = T.One / two;
        if (T.IsZero(step)) return null;
        var bits = 1;
        while (bits < FloatBits && T.One + step != T.One)
        {
            step /= two;
            bits++;
        }
        return bits;
    }
}
