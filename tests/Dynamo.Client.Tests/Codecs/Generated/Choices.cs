using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Dynamo.Client.Tests.Codecs.Generated;

/// <summary>Seeded random choices. System.Random would do worse: its first draws for consecutive seeds are correlated.</summary>
internal sealed class Choices(int seed)
{
    private int _draws;

    public T Pick<T>(params T[] choices) => choices[Below(choices.Length)];

    public bool OneIn(int count) => Below(count) == 0;

    private int Below(int count)
    {
        var hash = SHA256.HashData(Encoding.ASCII.GetBytes($"{seed} {_draws++}"));
        return (int)(BinaryPrimitives.ReadUInt32LittleEndian(hash) % count);
    }
}
