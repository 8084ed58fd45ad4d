using Dynamo.Core.Versioning;

namespace Dynamo.Client.Proxy;

/// <summary>What only the library sets for a request. It travels in the <see cref="RequestSettings"/>, and so through decorators.</summary>
internal readonly record struct LibrarySettings
{
    /// <summary>A write fails with the code no-siblings if its bucket is last-write-wins. Reads ignore it.</summary>
    public bool RequiresSiblings { get; init; }

    /// <inheritdoc cref="Protocol.GetRequest.IsQueried"/>
    public bool IsQueried { get; init; }

    /// <summary>The get is a step of a long read, such as an export, and so waits while its response is arriving.</summary>
    public bool IsBulk { get; init; }

    /// <summary>The request does not fail over, because it depends on a feed or on majorities of the first site.</summary>
    public bool StaysInFirstSite { get; init; }

    /// <summary>The site that gets this request. Null: the first site.</summary>
    public SiteConnection? InSite { get; init; }

    /// <summary>On whose behalf the request is made. Parties get fair shares of the client.</summary>
    public object? Party { get; init; }

    /// <summary>Those that wait for the turn of the request's operation, and so may complete it. Null: it has no turn.</summary>
    public BlockedCallers? Waiters { get; init; }

    /// <summary>Called if the client has resent the write, and the node that had it first may still carry it out.</summary>
    public Action? OnResent { get; init; }

    /// <summary>The library has made the put's value and never changes it, so the client need not copy it.</summary>
    public bool OwnsValue { get; init; }

    /// <summary>For the put of an update. <see cref="RequestSettings.Ttl"/> is then the remaining TTL that its get has shown.</summary>
    public ExpiryRule Expiry { get; init; }

    /// <summary>For a delete: it is a <see cref="Core.DataTypes.DataRemoval"/>.</summary>
    public bool RemovesData { get; init; }
}
