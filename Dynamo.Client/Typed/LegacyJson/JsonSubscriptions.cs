using System.Reflection;
using System.Text.Json;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>
/// The subscribers of one event of a restored collection, before the model's IJsonOnDeserialized runs. Reads of 0.10.0
/// dropped the constructor's subscriptions, so models subscribe again there. Their handlers must not then run twice.
/// </summary>
internal sealed record JsonSubscriptions(JsonMember Member, object Collection, FieldInfo Event, Delegate Before)
{
    public static List<JsonSubscriptions> In(object owner, JsonShape shape)
    {
        List<JsonSubscriptions> all = [];
        foreach (var member in shape.Members.Where(member => member.MayBeFilled))
        {
            if (JsonInPlace.CollectionIn(owner, member) is not { } collection) continue;
            foreach (var field in JsonFields.Of(collection.GetType()))
            {
                if (field.FieldType.IsAssignableTo(typeof(Delegate)) && field.GetValue(collection) is Delegate before)
                    all.Add(new JsonSubscriptions(member, collection, field, before));
            }
        }
        return all;
    }

    /// <summary>Drops the subscriptions that the callback has repeated.</summary>
    /// <exception cref="JsonException">The callback has added another handler, which may or may not repeat the first.</exception>
    public void DropRepeated()
    {
        var before = Before.GetInvocationList();
        var after = (Event.GetValue(Collection) as Delegate)?.GetInvocationList() ?? [];
        // A read-only wrapper subscribes too, only to forward the events.
        var hadOwnHandler = Array.Exists(
            before, handler => !JsonShape.IsFramework(handler.Method.DeclaringType ?? typeof(object)));
        if (after.Length <= before.Length || !hadOwnHandler) return;
        if (!Array.TrueForAll(after, before.Contains))
        {
            throw new JsonException(
                $"{Member.Name} cannot be read: the constructor and IJsonOnDeserialized subscribe different handlers to it. " +
                "A read keeps the constructor's handler, so subscribe only there.");
        }
        Event.SetValue(Collection, Before);
    }
}
