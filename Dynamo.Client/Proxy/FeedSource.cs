using System.Collections.Immutable;
using Dynamo.Core.Feeds;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>A consumer's state of one member. It has an open poll, or a page to read, or its next poll is due.</summary>
internal sealed class FeedSource(NodeId id)
{
    public NodeId Id => id;

    public Task<IWireMessage?>? Poll { get; set; }

    /// <summary>The response to the last poll, until its rows are read.</summary>
    public FeedReport? Report { get; set; }

    /// <summary>The rows of that response that may still be news.</summary>
    public ImmutableArray<FeedRow> Unread { get; set; } = [];

    /// <summary>The <see cref="FeedProgress.Round"/> in which the poll was sent.</summary>
    public int Round { get; set; }

    public TimeSpan PolledAt { get; set; }

    public TimeSpan ServedAt { get; set; }

    /// <summary>A page was read to its end, or a request has failed.</summary>
    public bool WasHeard { get; private set; }

    /// <summary>The last page has reached the end of the index, or has made no progress.</summary>
    public bool IsIdle { get; set; }

    /// <summary>Some page has left the member idle.</summary>
    public bool HasEnded { get; set; }

    public bool IsBuilt { get; set; }

    public bool HasOlderFeed { get; set; }

    /// <summary>The reason of the last request's refusal; empty: no response came; null: it succeeded.</summary>
    public string? Failure { get; private set; }

    /// <summary>Makes the next poll due.</summary>
    public void EndPage(string? failure) => (Report, Unread, WasHeard, Failure) = (null, [], true, failure);
}
