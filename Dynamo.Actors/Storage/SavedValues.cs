using Akka.Event;
using Dynamo.Core.Storage;

namespace Dynamo.Actors.Storage;

/// <summary>Named values in the store that only save work.</summary>
internal static class SavedValues
{
    /// <returns>Null: there is none, or it cannot be read, which is logged. The work is done again.</returns>
    public static byte[]? TryGet(this IStorageEngine engine, string name, ILoggingAdapter log)
    {
        try
        {
            return engine.GetMeta(name);
        }
        catch (StoreException e)
        {
            log.Warning("the saved value '{0}' is made anew: {1}", name, e.Message);
            return null;
        }
    }
}
