using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Dynamo.Core.Wire;

/// <summary>Makes the arrays of batches. A builder or a plain array checks the type of each object that it takes; a span does not.</summary>
internal static class Arrays
{
    /// <param name="places">The array's items. Fill them before anybody else gets the array.</param>
    public static ImmutableArray<T> New<T>(int length, out Span<T> places)
    {
        var array = new T[length];
        places = array;
        return ImmutableCollectionsMarshal.AsImmutableArray(array);
    }
}
