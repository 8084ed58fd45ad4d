using System.Security.Cryptography;
using System.Text;
using System.Xml;
using System.Xml.Linq;
using Dynamo.Client;
using Dynamo.Client.Timing;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Dynamo.Caching;

/// <summary>
/// Stores each key or revocation as an item that is named by the hash of its XML. Instances therefore never write
/// different values to one item, and a write can be repeated.
/// </summary>
internal sealed class DynamoKeyRepository(IDynamoClient client, DynamoKey ring) : IXmlRepository
{
    private const int MaxAttempts = 3;

    public IReadOnlyCollection<XElement> GetAllElements() => BlockingCalls.Run(ReadAsync);

    public void StoreElement(XElement element, string friendlyName) =>
        BlockingCalls.Run(() => StoreAsync(Encoding.UTF8.GetBytes(element.ToString(SaveOptions.DisableFormatting))));

    // An element that is skipped could be a revocation.
    private static XElement Parse(DynamoItem item)
    {
        try
        {
            return XElement.Parse(item.Result.Values is [var xml, ..] ? Encoding.UTF8.GetString(xml.Span) : "");
        }
        catch (XmlException e)
        {
            throw new DynamoFormatException($"{item.Key} is no Data Protection key: {e.Message}", item.Result.Context, e);
        }
    }

    private async Task<List<XElement>> ReadAsync()
    {
        List<XElement> elements = [];
        await foreach (var item in client.QueryAsync(new(ring)).ConfigureAwait(false)) elements.Add(Parse(item));
        return elements;
    }

    private async Task StoreAsync(byte[] xml)
    {
        var key = ring with { Sort = Convert.ToHexStringLower(SHA256.HashData(xml)) };
        var settings = new RequestSettings(Ttl: TimeSpan.Zero);
        var retry = new Retry(client.Clock, CancellationToken.None) { MaxAttempts = MaxAttempts };
        var put = await retry.RunAsync(() => client.OverwriteAsync(key, xml, settings)).ConfigureAwait(false);
        // A query misses hints, so W primaries must have the key. Only a receipt tells the bucket's W.
        await retry.RunAsync(() => client.OverwriteAsync(key, xml, settings with { PW = put.W })).ConfigureAwait(false);
    }
}
