using Dynamo.Core.Wire;

namespace Dynamo.Core.Tests.Wire;

public sealed class VarintTests
{
    [Fact]
    public void Numbers_of_every_length_are_read_back_wherever_the_buffer_grows()
    {
        for (var capacity = 0; capacity < 24; capacity++)
        {
            for (var bits = 0; bits < 64; bits++)
            {
                ulong[] numbers = [1UL << bits, (1UL << bits) - 1, ulong.MaxValue];
                var writer = new ByteWriter(capacity);
                foreach (var number in numbers) writer.Varint(number);
                var reader = ByteReader.OfLent(writer.Written);
                foreach (var number in numbers) Assert.Equal(number, reader.Varint());
                reader.End();
            }
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("80")]
    [InlineData("8100")]
    [InlineData("8080808080808080808001")]
    public void A_truncated_or_padded_number_is_refused(string hex) =>
        Assert.Throws<MalformedBytesException>(() => ByteReader.OfLent(Convert.FromHexString(hex)).Varint());
}
