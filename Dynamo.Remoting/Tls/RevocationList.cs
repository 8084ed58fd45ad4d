using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Dynamo.Remoting;

/// <summary>The certificates that authorities have revoked: a PEM file with one or more CRLs.</summary>
internal sealed class RevocationList
{
    public const string Label = "X509 CRL";

    // Signatures by RSA, then those by elliptic curves.
    private static readonly Dictionary<string, HashAlgorithmName> Hashes = new(StringComparer.Ordinal)
    {
        ["1.2.840.113549.1.1.11"] = HashAlgorithmName.SHA256,
        ["1.2.840.113549.1.1.12"] = HashAlgorithmName.SHA384,
        ["1.2.840.113549.1.1.13"] = HashAlgorithmName.SHA512,
        ["1.2.840.10045.4.3.2"] = HashAlgorithmName.SHA256,
        ["1.2.840.10045.4.3.3"] = HashAlgorithmName.SHA384,
        ["1.2.840.10045.4.3.4"] = HashAlgorithmName.SHA512,
    };

    private readonly Lock _asking = new();
    private readonly ILookup<string, (CertificateRevocationListBuilder List, byte[] Signed)> _byIssuer;
    private readonly bool _checksSigner;

    private RevocationList(IEnumerable<byte[]> lists, bool checksSigner)
    {
        _byIssuer = lists.ToLookup(
            IssuerOf, list => (CertificateRevocationListBuilder.Load(list, out _), list), StringComparer.OrdinalIgnoreCase);
        _checksSigner = checksSigner;
    }

    /// <param name="authorities">Each list must be signed by one of them; null: the file is trusted.</param>
    /// <exception cref="CryptographicException">There is no list, or one is malformed or a stranger's.</exception>
    public static RevocationList Read(FileContent file, X509Certificate2Collection? authorities) =>
        Read(file, authorities, checksSigner: authorities is not null);

    /// <summary>Takes the lists of any CA. Each counts only for certificates whose issuer has signed it.</summary>
    /// <exception cref="CryptographicException">There is no list, or one is malformed.</exception>
    public static RevocationList ReadSkippingUntrusted(FileContent file) => Read(file, authorities: null, checksSigner: true);

    private static RevocationList Read(FileContent file, X509Certificate2Collection? authorities, bool checksSigner)
    {
        try
        {
            var lists = Pem.BlocksIn(file, Label);
            if (lists.Count == 0) throw new CryptographicException($"there is no '{Label}'");
            if (authorities is not null && lists.Find(list => SignerOf(list, authorities) is null) is { } foreign)
                throw new CryptographicException(
                    $"no authority of ssl.authorities has signed {file.Path} (the list of {IssuerOf(foreign)})");
            return new RevocationList(lists, checksSigner);
        }
        catch (AsnContentException e)
        {
            throw new CryptographicException($"{file.Path} has a malformed revocation list", e);
        }
    }

    /// <param name="issuer">If known, only its own lists count: the CA of another site may have the same subject.</param>
    public bool Contains(X509Certificate2 certificate, X509Certificate2? issuer = null)
    {
        lock (_asking)
        {
            // Serial numbers are unique only per issuer.
            foreach (var (list, signed) in _byIssuer[certificate.IssuerName.Name])
            {
                // The builder has no lookup other than removal.
                if (!list.RemoveEntry(certificate.SerialNumberBytes.Span)) continue;
                list.AddEntry(certificate);
                if (!_checksSigner || issuer is null || MayBeSignedBy(signed, issuer)) return true;
            }
            return false;
        }
    }

    /// <param name="signed">A list or a certificate. Both have the same outer structure.</param>
    public static bool IsSignedBy(byte[] signed, X509Certificate2 authority) => SignerOf(signed, [authority]) is not null;

    /// <summary>Also true for an unsupported algorithm, such as SHA-1, so that no revocation is missed.</summary>
    public static bool MayBeSignedBy(byte[] signed, X509Certificate2 authority)
    {
        try
        {
            return IsSignedBy(signed, authority);
        }
        catch (CryptographicException)
        {
            return true;
        }
    }

    // RFC 5280, section 5.1: TBSCertList begins with an optional version, the algorithm and the issuer.
    private static string IssuerOf(byte[] list)
    {
        var fields = new AsnReader(list, AsnEncodingRules.DER).ReadSequence().ReadSequence();
        if (fields.PeekTag() == Asn1Tag.Integer) fields.ReadInteger();
        fields.ReadSequence();
        return new X500DistinguishedName(fields.ReadEncodedValue().Span).Name;
    }

    // RFC 5280, section 5.1: what is signed, the algorithm, the signature.
    private static X509Certificate2? SignerOf(byte[] list, X509Certificate2Collection authorities)
    {
        var fields = new AsnReader(list, AsnEncodingRules.DER).ReadSequence();
        var signed = fields.ReadEncodedValue();
        var algorithm = fields.ReadSequence().ReadObjectIdentifier();
        var signature = fields.ReadBitString(out _);
        return Hashes.TryGetValue(algorithm, out var hash) ? authorities.FirstOrDefault(authority => HasSigned(authority, signed.Span, signature, hash))
            : throw new CryptographicException($"unsupported signature algorithm {algorithm}");
    }

    private static bool HasSigned(X509Certificate2 authority, ReadOnlySpan<byte> signed, byte[] signature, HashAlgorithmName hash)
    {
        using var rsa = authority.GetRSAPublicKey();
        if (rsa is not null) return rsa.VerifyData(signed, signature, hash, RSASignaturePadding.Pkcs1);
        using var curve = authority.GetECDsaPublicKey();
        return curve?.VerifyData(signed, signature, hash, DSASignatureFormat.Rfc3279DerSequence) == true;
    }
}
