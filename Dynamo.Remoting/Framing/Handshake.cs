using Akka.Actor;
using Google.Protobuf;

namespace Dynamo.Remoting;

/// <summary>The messages by which Akka.Remote opens and ends an association. Their codec is internal to Akka.Remote, their format is its wire contract.</summary>
internal static class Handshake
{
    // WireFormats.proto: AkkaProtocolMessage { payload = 1; instruction = 2 }; AkkaControlMessage { commandType = 1; handshakeInfo = 2 };
    // AkkaHandshakeInfo { origin = 1; fixed64 uid = 2 }; AddressData { system = 1; hostname = 2; port = 3; protocol = 4 }.
    private const int Payload = 1, Instruction = 2, CommandType = 1, Info = 2, Origin = 1, Uid = 2, SystemName = 1, Hostname = 2, Port = 3, Protocol = 4;
    private const int AssociateCommand = 1, HeartbeatCommand = 3, ShuttingDownCommand = 4;

    public static readonly ByteString Heartbeat = ByteString.CopyFrom(Control(HeartbeatCommand, null));

    public static byte[] Associate(Address origin, ulong uid)
    {
        var address = Written(to =>
        {
            Text(to, SystemName, origin.System);
            Text(to, Hostname, origin.Host);
            to.WriteTag(Port, WireFormat.WireType.Varint);
            to.WriteUInt32((uint)origin.Port!.Value);
            Text(to, Protocol, origin.Protocol);
        });
        return Control(AssociateCommand, Written(to =>
        {
            Bytes(to, Origin, address);
            to.WriteTag(Uid, WireFormat.WireType.Fixed64);
            to.WriteFixed64(uid);
        }));
    }

    public static byte[] ShuttingDown() => Control(ShuttingDownCommand, null);

    /// <summary>The bytes are a message between actors, which only follows a handshake.</summary>
    public static bool IsOver(ByteString frame) => frame.Length > 0 && frame[0] == WireFormat.MakeTag(Payload, WireFormat.WireType.LengthDelimited);

    /// <summary>The bytes are a handshake, a heartbeat or a farewell.</summary>
    public static bool IsControl(ByteString frame) => frame.Length > 0 && frame[0] == WireFormat.MakeTag(Instruction, WireFormat.WireType.LengthDelimited);

    /// <summary>The address that the sender of a handshake has for itself; null when the bytes are no handshake.</summary>
    public static Address? OriginOf(ReadOnlySpan<byte> message)
    {
        try
        {
            return Envelope.Field(ByteString.CopyFrom(message), Instruction) is { } control && Envelope.Field(control, Info) is { } info && Envelope.Field(info, Origin) is { } address
                ? AddressOf(address) : null;
        }
        catch (Exception e) when (IsMalformed(e) || e is InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Google.Protobuf has an exception for malformed bytes, but reads beyond the end of their array when lengths within lengths are too large.</summary>
    public static bool IsMalformed(Exception e) => e is InvalidProtocolBufferException or IndexOutOfRangeException or ArgumentOutOfRangeException;

    private static Address? AddressOf(ByteString data)
    {
        var from = data.CreateCodedInput();
        var (system, host, port, protocol) = ("", "", 0u, "");
        for (uint tag; (tag = from.ReadTag()) != 0;)
        {
            switch (WireFormat.GetTagFieldNumber(tag))
            {
                case SystemName: system = from.ReadString(); break;
                case Hostname: host = from.ReadString(); break;
                case Port: port = from.ReadUInt32(); break;
                case Protocol: protocol = from.ReadString(); break;
                default: from.SkipLastField(); break;
            }
        }
        return system.Length > 0 && host.Length > 0 && port is > 0 and <= ushort.MaxValue ? new Address(protocol, system, host, (int)port) : null;
    }

    private static byte[] Control(int command, byte[]? info)
    {
        var control = Written(to =>
        {
            to.WriteTag(CommandType, WireFormat.WireType.Varint);
            to.WriteInt32(command);
            if (info is not null) Bytes(to, Info, info);
        });
        return Written(to => Bytes(to, Instruction, control));
    }

    public static void Bytes(CodedOutputStream to, int number, byte[] value)
    {
        to.WriteTag(number, WireFormat.WireType.LengthDelimited);
        to.WriteBytes(ByteString.CopyFrom(value));
    }

    public static void Text(CodedOutputStream to, int number, string value)
    {
        to.WriteTag(number, WireFormat.WireType.LengthDelimited);
        to.WriteString(value);
    }

    public static byte[] Written(Action<CodedOutputStream> write)
    {
        using var bytes = new MemoryStream();
        using (var to = new CodedOutputStream(bytes, leaveOpen: true)) write(to);
        return bytes.ToArray();
    }
}
