using System.Formats.Asn1;
using System.Globalization;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Dynamo.Remoting;

namespace Dynamo.Cli.Security;

/// <summary>A CA's revocations, and the lists of other CAs that share their file.</summary>
internal sealed class Revocations
{
    private readonly X509Certificate2[] _authority;
    private readonly Dictionary<BigInteger, DateTimeOffset> _revokedAt = [];
    private readonly List<byte[]> _foreign = [];
    private BigInteger _number;

    /// <param name="authority">The CA's certificate for each of its keys. Empty: all lists are those of other CAs.</param>
    /// <param name="lists">A PEM file of revocation lists. Null: there is none yet.</param>
    /// <exception cref="CryptographicException">The file is malformed.</exception>
    public Revocations(X509Certificate2[] authority, FileContent? lists)
    {
        _authority = authority;
        if (lists is not null) AddLists(lists);
    }

    /// <summary>The file lacks a revocation, or a list for a key of this CA.</summary>
    public bool IsChanged { get; private set; } = true;

    public bool Contains(X509Certificate2 certificate) => _revokedAt.ContainsKey(SerialOf(certificate));

    /// <summary>Has all of the other's revocations by this CA. The lists of other CAs may differ.</summary>
    public bool Covers(Revocations other) => other._revokedAt.Keys.All(_revokedAt.ContainsKey);

    public void Add(X509Certificate2 certificate, DateTimeOffset now) =>
        IsChanged |= _revokedAt.TryAdd(SerialOf(certificate), now);

    /// <summary>Drops the list of a root whose key the folder lacks.</summary>
    public void RemoveListOf(X509Certificate2 root) => _foreign.RemoveAll(list => RevocationList.IsSignedBy(list, root));

    /// <summary>The file's new text: this CA's revocations, signed anew by each of its keys, and the other lists.</summary>
    public string ToPem(IEnumerable<Authority> signers)
    {
        var own = new CertificateRevocationListBuilder();
        foreach (var (serial, time) in _revokedAt) own.AddEntry(serial.ToByteArray(isBigEndian: true), time);
        var lists = signers.Select(signer => signer.Sign(own, _number + 1)).Concat(_foreign);
        return string.Concat(lists.Select(list => PemEncoding.WriteString(RevocationList.Label, list) + "\n"));
    }

    private static BigInteger SerialOf(X509Certificate2 certificate) =>
        new(certificate.SerialNumberBytes.Span, isBigEndian: true);

    private void AddLists(FileContent file)
    {
        var lists = Pem.BlocksIn(file, RevocationList.Label);
        if (lists.Count == 0) throw new CryptographicException($"{file.Path} has no '{RevocationList.Label}' in PEM");
        try
        {
            foreach (var list in lists)
            {
                // Only the signature tells, because the CA of another site may have the same subject.
                if (_authority.Any(key => RevocationList.IsSignedBy(list, key))) AddList(list);
                else _foreign.Add(list);
            }
        }
        catch (Exception e) when (e is AsnContentException or CryptographicException)
        {
            throw new CryptographicException($"{file.Path} has an unusable revocation list: {e.Message}", e);
        }
        IsChanged = !_authority.All(key => lists.Exists(list => RevocationList.IsSignedBy(list, key)));
    }

    // RFC 5280, section 5.1: a version, the algorithm, the issuer and two times precede the optional entries.
    private void AddList(byte[] list)
    {
        CertificateRevocationListBuilder.Load(list, out var number);
        _number = BigInteger.Max(_number, number);
        var fields = new AsnReader(list, AsnEncodingRules.DER).ReadSequence().ReadSequence();
        if (fields.PeekTag() == Asn1Tag.Integer) fields.ReadInteger();
        fields.ReadSequence();
        fields.ReadSequence();
        while (fields.HasData && fields.PeekTag() != Asn1Tag.Sequence) fields.ReadEncodedValue();
        if (!fields.HasData) return;
        var entries = fields.ReadSequence();
        while (entries.HasData)
        {
            var entry = entries.ReadSequence();
            var serial = entry.ReadInteger();
            _revokedAt[serial] = entry.PeekTag() == Asn1Tag.UtcTime ? entry.ReadUtcTime() : entry.ReadGeneralizedTime();
        }
    }

    /// <param name="index">The database of <c>openssl ca</c>, or an empty file. It may be ahead of the lists.</param>
    /// <exception cref="CryptographicException">The file is malformed.</exception>
    public void AddIndex(FileContent index, DateTimeOffset now)
    {
        // The line of a revoked certificate: R, its expiry, the time of its revocation, and its serial number in hex.
        foreach (var line in index.ToText().AsSpan().EnumerateLines())
        {
            var fields = line.ToString().Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            if (fields is not ["R", ..]) continue;
            if (fields.Length < 4 || !BigInteger.TryParse($"0{fields[3]}", NumberStyles.HexNumber, null, out var serial))
                throw new CryptographicException($"{index.Path} has a revocation without a serial number");
            IsChanged |= _revokedAt.TryAdd(serial, now);
        }
    }
}
