using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Dynamo.Backup.Format;
using Dynamo.Core.Wire;

namespace Dynamo.Backup.Targets;

/// <summary>Reads a partition's records from its base and deltas, once. All parts begin to open at construction.</summary>
internal sealed class ChainReader(IBackupTarget target, PartChain chain, CancellationToken cancellation) : IAsyncDisposable
{
    private readonly Task<Stream>[] _files = [.. chain.Layers.Select(part => OpenAsync(target, part, cancellation))];

    public PartChain Chain => chain;

    public static MalformedBytesException Damage(ManifestPart part, string reason) =>
        new($"the part {part.Hash} of partition {part.Partition}: {reason}");

    /// <summary>Each part, and the result, is verified at its end.</summary>
    /// <exception cref="MalformedBytesException">A part is missing or damaged.</exception>
    public async IAsyncEnumerable<PartRecord> RecordsAsync()
    {
        var layers = chain.Layers.Zip(await Task.WhenAll(_files), (part, file) => RecordsAsync(part, file, cancellation));
        var records = chain.Top.Result is { } result ? VerifiedAsync(Deltas.Apply([.. layers]), chain.Top, result)
            : layers.Single();
        await foreach (var record in records.WithCancellation(cancellation)) yield return record;
    }

    public async ValueTask DisposeAsync()
    {
        await ((Task)Task.WhenAll(_files))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        foreach (var file in _files.Where(file => file.IsCompletedSuccessfully)) await (await file).DisposeAsync();
    }

    private static async Task<Stream> OpenAsync(IBackupTarget target, ManifestPart part, CancellationToken cancellation)
    {
        try
        {
            return await target.OpenPartAsync(part.Hash, cancellation);
        }
        catch (MalformedBytesException e)
        {
            throw Damage(part, e.Message);
        }
    }

    private static async IAsyncEnumerable<PartRecord> RecordsAsync(
        ManifestPart part, Stream file, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var records = PartReader.RecordsAsync(file, part.Hash, cancellation).GetAsyncEnumerator(cancellation);
        while (true)
        {
            try
            {
                if (!await records.MoveNextAsync()) yield break;
            }
            catch (MalformedBytesException e)
            {
                throw Damage(part, e.Message);
            }
            yield return records.Current;
        }
    }

    private static async IAsyncEnumerable<PartRecord> VerifiedAsync(
        IAsyncEnumerable<PartRecord> records, ManifestPart top, PartContent expected)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await foreach (var record in records)
        {
            hash.AppendData(record.Content.Span);
            yield return record;
        }
        if (Convert.ToHexStringLower(hash.GetHashAndReset()) != expected.Hash)
            throw Damage(top, "the delta does not fit the parts before it");
    }
}
