using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Dispatch.SysMsg;
using Dynamo.Protocol;
using Dynamo.Protocol.Tests;
using Dynamo.Tests.Support;

namespace Dynamo.Fuzzing.Targets;

/// <summary>What arrives in a frame: the product's messages, and those of Akka.NET that a stranger may send.</summary>
internal static class WireTargets
{
    private const byte End = (byte)'|';
    private static readonly DynamoSerializer Serializer = new(null!);

    /// <summary>A manifest, a bar, and a message's bytes.</summary>
    public static readonly Target Messages = new("messages", DecodeMessage, SeedsOfMessages) { Words = [.. CodecRegistry.ByManifest.Keys.Select(m => ByteNotes.Text(m + "|"))] };

    /// <summary>The same, sent to each actor of a node: none may fail, whatever a message says.</summary>
    public static readonly Target Node = new("node", SendToNode, SeedsOfMessages) { Words = Messages.Words, IsLive = true };

    private static LiveNode? s_node;

    /// <summary>An actor system answers for the serializers of Akka.NET: they resolve references to actors.</summary>
    private static readonly Lazy<ExtendedActorSystem> System = new(() => (ExtendedActorSystem)ActorSystem.Create("fuzzing"));
    private static readonly Lazy<GuardedMiscSerializer> Misc = new(() => new GuardedMiscSerializer(System.Value));
    private static readonly Lazy<GuardedSystemSerializer> SystemMessages = new(() => new GuardedSystemSerializer(System.Value));

    // The manifests of Akka.NET's MiscMessageSerializer.
    private static readonly string[] MiscManifests = ["ID", "AID", "S", "PP", "K", "AR", "L", "RS", "RSP", "RSPD", "Hb", "HbRsp", "RC", "RP", "FC", "OF", "C", "CP"];

    /// <summary>A manifest, a bar, and the bytes of one of Akka.NET's common messages; without a manifest, a number for the type of a system message.</summary>
    public static readonly Target Guards = new("akka-messages", DecodeGuarded, SeedsOfGuarded) { Words = [.. MiscManifests.Select(m => ByteNotes.Text(m + "|"))] };

    private static readonly Type[] Controls =
        [typeof(Create), typeof(Recreate), typeof(Suspend), typeof(Resume), typeof(Terminate), typeof(Supervise), typeof(Watch), typeof(Unwatch), typeof(Failed), typeof(DeathWatchNotification)];

    // An actor that fails six times within a minute ends its node.
    private static Action? SendToNode(byte[] input)
    {
        if (MessageOf(input) is not { } message) return null;
        return () =>
        {
            if (s_node?.HasEnded != false) s_node = new LiveNode();
            if (s_node.Take(message) is { } failure) throw new InvalidOperationException($"{message.GetType().Name}: {failure}");
        };
    }

    private static object? MessageOf(byte[] input)
    {
        var (manifest, bytes) = Split(input);
        try
        {
            return Serializer.FromBinary(bytes, manifest);
        }
        catch (SerializationException)
        {
            return null;
        }
    }

    private static Action? DecodeMessage(byte[] input)
    {
        if (MessageOf(input) is not { } message) return null;
        return () =>
        {
            var again = Serializer.FromBinary(Serializer.ToBinary(message), Serializer.Manifest(message));
            Target.Demand(Shown.Of(message) == Shown.Of(again), "a message that was written again is another one");
        };
    }

    // Each sample in all forms of its type: a former form that does not fit is the beginning of one that does.
    private static IEnumerable<byte[]> SeedsOfMessages() =>
        from message in Samples.All.Values
        from form in CodecRegistry.ByManifest.Values
        where form.Type == CodecRegistry.ByManifest[Serializer.Manifest(message)].Type
        select (byte[])[.. ByteNotes.Text(form.Manifest), End, .. Serializer.ToBinary(message)];

    // Akka.NET throws what it likes and drops the message; what passes must not stop or control an actor.
    private static Action? DecodeGuarded(byte[] input)
    {
        var (manifest, bytes) = Split(input);
        object message;
        try
        {
            message = manifest.Length > 0 ? Misc.Value.FromBinary(bytes, manifest) : SystemMessages.Value.FromBinary(bytes[1..], Controls[bytes[0] % Controls.Length]);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
        return () => Target.Demand(message is Watch or Unwatch or DeathWatchNotification or not (ISystemMessage or PoisonPill or Kill or IPossiblyHarmful), $"{message.GetType()} passes");
    }

    private static IEnumerable<byte[]> SeedsOfGuarded()
    {
        var misc = new Akka.Remote.Serialization.MiscMessageSerializer(System.Value);
        var system = new Akka.Remote.Serialization.SystemMessageSerializer(System.Value);
        var actor = (IInternalActorRef)System.Value.DeadLetters;
        foreach (var message in (object[])[new Identify("who"), new ActorIdentity("who", actor), PoisonPill.Instance, Kill.Instance, actor, new Status.Failure(new InvalidOperationException("why"))])
            yield return [.. ByteNotes.Text(misc.Manifest(message)), End, .. misc.ToBinary(message)];
        foreach (var message in (object[])[new Watch(actor, actor), new Unwatch(actor, actor), new DeathWatchNotification(actor, true, false), new Terminate(), new Suspend()])
            yield return [End, (byte)Array.IndexOf(Controls, message.GetType()), .. system.ToBinary(message)];
    }

    private static (string Manifest, byte[] Bytes) Split(byte[] input)
    {
        var end = Math.Max(0, Array.IndexOf(input, End));
        return (global::System.Text.Encoding.UTF8.GetString(input, 0, end), input[Math.Min(input.Length, end + 1)..]);
    }
}
