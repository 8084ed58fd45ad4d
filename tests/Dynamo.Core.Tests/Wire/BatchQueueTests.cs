using Dynamo.Core.Wire;

namespace Dynamo.Core.Tests.Wire;

/// <summary>Messages with a limit in bytes.</summary>
public sealed class BatchQueueTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("3 3 3", "3 3 3")]
    [InlineData("5 5 1", "5 5|1")]
    [InlineData("11 1", "11|1")]
    [InlineData("1 11 1", "1|11|1")]
    [InlineData("10 10", "10|10")]
    public void Items_that_fit_ten_bytes_go_together_and_a_larger_one_goes_alone(string items, string slices)
    {
        var sizes = items.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse).ToList();
        var queue = new BatchQueue<int>(10);
        sizes.ForEach(size => queue.Add(size, size));
        var taken = new List<string>();
        while (queue.Count > 0) taken.Add(string.Join(' ', queue.Take()));
        Assert.Equal(slices, string.Join('|', taken));
    }

    [Fact]
    public void Items_added_between_batches_keep_their_order_and_change_no_earlier_batch()
    {
        var queue = new BatchQueue<char>(2);
        foreach (var item in "abc") queue.Add(item, 1);
        var first = queue.Take();
        queue.Add('d', 1);
        Assert.Equal(('c', 'd'), (queue[0], queue[^1]));
        var second = queue.Take();
        queue.Add('e', 1);
        Assert.Equal(["ab", "cd", "e", ""], new[] { first, second, queue.Take(), queue.Take() }.Select(batch => string.Concat(batch)));
    }
}
