using System.Security.Cryptography;
using Dynamo.Client;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;

namespace Dynamo.Caching.Tests;

public sealed class DataProtectionTests(Node node) : IClassFixture<Node>
{
    private readonly string _bucket = $"{Guid.NewGuid():n}";

    [Fact]
    public void Another_instance_reads_what_one_has_protected_until_the_key_is_revoked()
    {
        using ServiceProvider first = NewInstance(), second = NewInstance(), third = NewInstance();
        var cookie = first.GetDataProtector("login").Protect("ada");
        Assert.Equal("ada", second.GetDataProtector("login").Unprotect(cookie));

        KeysOf(first).RevokeKey(Assert.Single(KeysOf(first).GetAllKeys()).KeyId);
        Assert.Throws<CryptographicException>(() => third.GetDataProtector("login").Unprotect(cookie));
    }

    [Fact]
    public async Task Keys_that_are_created_at_once_are_all_kept()
    {
        using var start = new Barrier(8);
        var created = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ =>
            Task.Factory.StartNew(Create, default, TaskCreationOptions.LongRunning, TaskScheduler.Default)));

        await using var reader = NewInstance();
        Assert.Equal(created.Order(), KeysOf(reader).GetAllKeys().Select(key => key.KeyId).Order());

        Guid Create()
        {
            using var instance = NewInstance();
            var keys = KeysOf(instance);
            start.SignalAndWait();
            return keys.CreateNewKey(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(90)).KeyId;
        }
    }

    [Fact]
    public async Task An_item_that_is_not_XML_is_named()
    {
        await node.Client.OverwriteAsync(new("keys", _bucket) { Sort = "stray" }, "tea"u8.ToArray());
        await using var instance = NewInstance();
        var error = Assert.Throws<DynamoFormatException>(KeysOf(instance).GetAllKeys);
        Assert.Contains("stray", error.Message, StringComparison.Ordinal);
    }

    private static IKeyManager KeysOf(ServiceProvider instance) => instance.GetRequiredService<IKeyManager>();

    private ServiceProvider NewInstance() => new ServiceCollection().AddSingleton(node.Client)
        .AddDataProtection().PersistKeysToDynamo(_bucket).Services.BuildServiceProvider();
}
