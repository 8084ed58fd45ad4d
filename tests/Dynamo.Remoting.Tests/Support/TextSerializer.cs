using System.Globalization;
using System.Text;
using Akka.Actor;
using Akka.Serialization;

namespace Dynamo.Remoting.Tests.Support;

/// <summary>Strings and numbers as messages that take the shorter way, between systems that have <see cref="DirectRefProvider"/>.</summary>
internal sealed class TextSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system), IDirectSerializer
{
    public const string Hocon = """
        akka.actor {
          serializers.text = "Dynamo.Remoting.Tests.Support.TextSerializer, Dynamo.Remoting.Tests"
          serialization-bindings { "System.String" = text, "System.Int32" = text }
          serialization-identifiers { "Dynamo.Remoting.Tests.Support.TextSerializer, Dynamo.Remoting.Tests" = 901 }
        }
        """;

    public override string Manifest(object o) => o is int ? "number" : "text";

    public override byte[] ToBinary(object obj) => Encoding.UTF8.GetBytes(Convert.ToString(obj, CultureInfo.InvariantCulture)!);

    public override object FromBinary(byte[] bytes, string manifest) => Read(bytes, manifest);

    // The second half is apart.
    public DirectBytes Write(object message)
    {
        var bytes = ToBinary(message);
        var half = bytes.Length / 2;
        return new DirectBytes(bytes.AsSpan(0, half), [(half, bytes.AsMemory(half))]);
    }

    public object Read(ReadOnlyMemory<byte> bytes, string manifest) => ReadLent(bytes.Span, manifest);

    public object ReadLent(ReadOnlySpan<byte> lent, string manifest) =>
        Encoding.UTF8.GetString(lent) is var text && manifest == "number" ? int.Parse(text, CultureInfo.InvariantCulture) : text;
}
