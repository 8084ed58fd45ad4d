namespace Dynamo.Remoting;

/// <summary>What the holder of a certificate may send. The role's name is the certificate's organizational unit (OU).</summary>
/// <param name="Sends">
/// Beginnings of its messages' manifests, and paths of actors that take any message of it. <see cref="All"/>: it may send everything, and may be dialled.
/// </param>
internal sealed record Role(string Name, IReadOnlyList<string> Sends)
{
    public const string All = "*";

    /// <summary>The role of another data centre's nodes. They are dialled, and call themselves nodes.</summary>
    public const string Link = "link";

    public const string Client = "client";

    public const string Admin = "admin";

    public bool IsFree { get; } = Sends.Contains(All);

    public bool May(Envelope message) => IsFree
        || Sends.Any(allowed => allowed.StartsWith('/') ? message.Path == allowed : message.Manifest.StartsWith(allowed, StringComparison.Ordinal));
}
