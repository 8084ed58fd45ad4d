using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Text;
using Akka.Actor;
using Akka.Remote;
using Dynamo.Remoting;
using Google.Protobuf;
using Envelope = Dynamo.Remoting.Envelope;

namespace Dynamo.Fuzzing.Targets;

/// <summary>What arrives at the port of Akka.Remote.</summary>
internal static class RemotingTargets
{
    private const int MaxFrame = 16 << 20;

    /// <summary>A byte for the size of the pieces in which the others arrive.</summary>
    public static readonly Target Frames = new("frames", DecodeFrames, () => [[3, .. Frame(5), .. Frame(0), .. Frame(300)], [255, .. Frame(70_000), .. Frame(1)], [9, .. Frame(2), 1, 0]])
    {
        // The reader's buffer, and the first of a large payload's own memory.
        FreeBytes = 512 << 10,
    };

    /// <summary>A frame, as the roles of certificates judge it. Akka.Remote must see the same recipient and the same message in it.</summary>
    public static readonly Target Envelopes = new("envelopes", DecodeEnvelope, SeedsOfEnvelopes)
    {
        Words = [.. new[] { "akka.tcp://dynamo@n1:7100", "/system/receptionist", "/user/dynamo/gossiper", "/", "://", "C1.1", "G5.3", "#1", "%2f", "..", "@", ":" }.Select(ByteNotes.Text)],
    };

    private static readonly MessageParser Pdu = ParserOf("AkkaProtocolMessage");
    private static readonly MessageParser Container = ParserOf("AckAndEnvelopeContainer");
    private static readonly Lazy<Socket> AnySocket = new(Connected);
    private static readonly RemotingMetrics Metrics = new("fuzzing");
    private static readonly SocketTransportSettings Settings = new(
        "127.0.0.1", 0, "127.0.0.1", null, false, false, TimeSpan.FromSeconds(1), MaxFrame, null, null, 1, true, true, true, false, 1 << 20, TimeSpan.FromSeconds(1), UsesEpoll: false, false, [], null);

    private static Action? DecodeFrames(byte[] input)
    {
        if (input.Length == 0) return null;
        var got = new List<ByteString>();
        var run = new FrameReader(new Wire(AnySocket.Value, new Pieces(input)), Settings, Metrics).Run((payload, _) => got.Add(ByteString.CopyFrom(payload)));
        Target.Demand(run.IsCompleted, "the reader waits, and all is there");
        return () =>
        {
            var (frames, left) = Expected(input.AsSpan(1));
            Target.Demand(got.SequenceEqual(frames), "other frames arrived");
            Target.Demand(left is null ? run.Exception?.InnerException is FrameRefusedException : run.IsCompletedSuccessfully && run.Result == left, $"{run.Exception}: {left} bytes are left over");
        };
    }

    /// <returns>The frames, and what is left of an unfinished one; null: a frame is refused.</returns>
    private static (List<ByteString> Frames, int? Left) Expected(ReadOnlySpan<byte> bytes)
    {
        var frames = new List<ByteString>();
        while (bytes.Length >= sizeof(int))
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(bytes);
            if (length is < 0 or > MaxFrame) return (frames, null);
            if (bytes.Length - sizeof(int) < length) break;
            frames.Add(ByteString.CopyFrom(bytes.Slice(sizeof(int), length)));
            bytes = bytes[(sizeof(int) + length)..];
        }
        return (frames, bytes.Length);
    }

    private static Action? DecodeEnvelope(byte[] input)
    {
        _ = Handshake.OriginOf(input);
        Envelope? seen;
        try
        {
            seen = Envelope.Of(ByteString.CopyFrom(input));
        }
        catch (InvalidDataException)
        {
            return null;
        }
        return () =>
        {
            IMessage envelope;
            try
            {
                if (Part(Pdu.ParseFrom(input), "payload") is not ByteString { IsEmpty: false } payload || Part(Container.ParseFrom(payload), "envelope") is not IMessage there)
                {
                    Target.Demand(seen is null or { Path: "", Manifest: "" }, "a message where Akka.Remote sees none");
                    return;
                }
                envelope = there;
            }
            catch (Exception e) when (Handshake.IsMalformed(e))
            {
                // Akka.Remote drops it.
                return;
            }
            Target.Demand(seen is not null, "no message where Akka.Remote sees one");
            var manifest = Part(envelope, "message") is IMessage message ? ((ByteString)Part(message, "messageManifest")!).ToStringUtf8() : "";
            Target.Demand(seen!.Value.Manifest == manifest, $"the manifest '{seen.Value.Manifest}' where Akka.Remote sees '{manifest}'");
            var path = Part(envelope, "recipient") is IMessage recipient ? (string)Part(recipient, "path")! : "";
            // A path that Akka.Remote cannot read leads to no actor.
            if (ActorPath.TryParse(path, out var parsed) && seen.Value.Path is "/" or "/system/receptionist")
                Target.Demand(parsed.ToStringWithoutAddress() == seen.Value.Path, $"the path {seen.Value.Path} where Akka.Remote sees {parsed}");
            if (MessageFrame.TryRead(input, out var read)) Compare(read, envelope, path, manifest);
        };
    }

    // What takes the shorter way must be what Akka.Remote would have delivered.
    private static void Compare(MessageFrame read, IMessage envelope, string path, string manifest)
    {
        var sender = Part(envelope, "sender") is IMessage from ? (string)Part(from, "path")! : "";
        Target.Demand((Encoding.UTF8.GetString(read.Recipient), Encoding.UTF8.GetString(read.Manifest), Encoding.UTF8.GetString(read.Sender)) == (path, manifest, sender), "another message is delivered directly");
        if (Part(envelope, "message") is not IMessage message) return;
        Target.Demand(read.Content.SequenceEqual(((ByteString)Part(message, "message")!).Span), "other content is delivered directly");
        Target.Demand(unchecked((int)read.Serializer) == (int)Part(message, "serializerId")!, "another serializer is chosen directly");
        if (read.Serializer <= int.MaxValue) DemandSame(read);
    }

    // What is written must be what was read, for Akka.Remote too.
    private static void DemandSame(MessageFrame read)
    {
        var frame = MessageFrame.Write(read.Recipient, read.Sender, (int)read.Serializer, read.Manifest, read.Content);
        Target.Demand(MessageFrame.TryRead(frame, out var again) && again.Recipient.SequenceEqual(read.Recipient) && again.Sender.SequenceEqual(read.Sender), "a written message goes elsewhere");
        Target.Demand(again.Serializer == read.Serializer && again.Manifest.SequenceEqual(read.Manifest) && again.Content.SequenceEqual(read.Content), "another message is written");
        var envelope = (IMessage)Part(Container.ParseFrom((ByteString)Part(Pdu.ParseFrom(frame), "payload")!), "envelope")!;
        Target.Demand(((ByteString)Part((IMessage)Part(envelope, "message")!, "message")!).Span.SequenceEqual(read.Content), "Akka.Remote sees another message than was written");
    }

    private static object? Part(IMessage message, string name) => message.Descriptor.FindFieldByName(name).Accessor.GetValue(message);

    private static IEnumerable<byte[]> SeedsOfEnvelopes()
    {
        yield return Handshake.Associate(new Address("tcp", "dynamo", "n1", 7100), 7);
        yield return Handshake.ShuttingDown();
        foreach (var path in (string[])["/", "/system/receptionist", "/user/dynamo/gossiper"])
        {
            var recipient = Field(1, ByteNotes.Text("akka.tcp://dynamo@n1:7100" + path));
            byte[] message = [.. Field(1, [1, 2]), 0x10, 17, .. Field(3, ByteNotes.Text("C1.1"))];
            yield return Field(1, Field(2, [.. Field(1, recipient), .. Field(2, message), .. Field(4, recipient), 0x29, .. Enumerable.Repeat((byte)255, 8)]));
        }
    }

    private static byte[] Field(int number, byte[] content)
    {
        using var bytes = new MemoryStream();
        using (var to = new CodedOutputStream(bytes, leaveOpen: true))
        {
            to.WriteTag(number, WireFormat.WireType.LengthDelimited);
            to.WriteBytes(ByteString.CopyFrom(content));
        }
        return bytes.ToArray();
    }

    private static byte[] Frame(int length)
    {
        var frame = new byte[sizeof(int) + length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, length);
        frame.AsSpan(sizeof(int)).Fill(7);
        return frame;
    }

    // Akka.Remote's own classes for its frames are internal.
    private static MessageParser ParserOf(string message) => (MessageParser)typeof(RemoteActorRefProvider).Assembly.GetTypes().Single(t => t.Name == message && t.IsAssignableTo(typeof(IMessage)))
        .GetProperty("Parser", BindingFlags.Public | BindingFlags.Static)!.GetValue(null)!;

    private static Socket Connected()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(listener.LocalEndpoint);
        return listener.AcceptSocket();
    }

    /// <summary>The bytes after the first, which arrive in pieces of its size.</summary>
    private sealed class Pieces(byte[] bytes) : MemoryStream(bytes, 1, bytes.Length - 1)
    {
        private readonly int _size = (bytes[0] * bytes[0]) + 1;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(buffer.Length, _size)], cancellationToken);
    }
}
