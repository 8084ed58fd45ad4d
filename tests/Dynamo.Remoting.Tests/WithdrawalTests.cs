using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Dynamo.Remoting.Tests.Support;
using Dynamo.Tests.Support;

namespace Dynamo.Remoting.Tests;

/// <summary>Reloaded files, revocation lists and chains: access that was withdrawn ends.</summary>
public sealed class WithdrawalTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("dynamo-secrets-").FullName;
    private readonly TestAuthority _root = new();
    private readonly List<Exception> _failures = [];

    public void Dispose()
    {
        _root.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    // As Kubernetes swaps a secret. On Windows, creating a symlink needs a privilege.
    [LinuxFact]
    public void A_swapped_symlink_is_reloaded_although_size_and_time_are_equal()
    {
        foreach (var version in new[] { "old", "new" })
        {
            Directory.CreateDirectory(At(version));
            File.WriteAllText(At($"{version}/secret"), version);
            File.SetLastWriteTimeUtc(At($"{version}/secret"), DateTime.UnixEpoch);
        }
        Directory.CreateSymbolicLink(At("..data"), "old");
        File.CreateSymbolicLink(At("secret"), "..data/secret");
        var file = Reloaded(At("secret"), content => content.ToText());
        Directory.Delete(At("..data"));
        Assert.Equal(("old", "old", 1), (file.Value, file.Value, _failures.Count));
        Directory.CreateSymbolicLink(At("..data"), "new");
        Assert.Equal("new", file.Value);
    }

    [Fact]
    public void Every_list_of_a_file_counts_for_its_own_issuer()
    {
        using var other = new TestAuthority("other", root: null);
        var (first, second, kept) = (Issue(_root), Issue(other), Issue(other));
        _root.Revoke(first);
        other.Revoke(second);
        _root.Revoke(kept);
        var file = new FileContent("lists", [.. _root.Revoked.Bytes, (byte)'\n', .. other.Revoked.Bytes]);
        var lists = RevocationList.Read(file, [_root.Own, other.Own]);
        Assert.Equal((true, true, false), (lists.Contains(first), lists.Contains(second), lists.Contains(kept)));
        Assert.Throws<CryptographicException>(() => RevocationList.Read(file, [_root.Own]));
        Assert.Throws<CryptographicException>(() => RevocationList.Read(file with { Bytes = file.Bytes[..^40] }, null));
    }

    [Theory]
    [InlineData(true, "has a revoked issuer (CN=intermediate)")]
    [InlineData(false, "has an issuer that was removed from ssl.authorities (CN=authority)")]
    public void A_withdrawn_issuer_ends_open_and_new_connections(bool isRevoked, string reason)
    {
        using var intermediate = new TestAuthority("intermediate", _root);
        using var peer = Issue(intermediate);
        X509Certificate2Collection trusted = [_root.Own, intermediate.Own];
        var lists = Reloaded(_root.RevokedFile, file => RevocationList.Read(file, null));
        var trust = new Trust(isSuppressed: false, new Authorities("authorities", Reloaded(_root.RevokedFile, _ => trusted)), lists);
        Assert.Null(trust.WhyNot(peer, null, default));
        if (isRevoked) _root.Revoke(intermediate.Own);
        else trusted.Remove(_root.Own);
        Assert.Equal(reason, trust.WhyWithdrawn(peer));
        Assert.NotNull(trust.WhyNot(peer, null, default));
    }

    private static X509Certificate2 Issue(TestAuthority authority)
    {
        authority.Hocon("node");
        return authority.CertificateOf("node");
    }

    private ReloadedFile<T> Reloaded<T>(string path, Func<FileContent, T> parse) =>
        new(path, parse, _failures.Add, new SecondPerReading());

    private string At(string name) => Path.Combine(_folder, name);
}
