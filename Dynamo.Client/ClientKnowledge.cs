using Dynamo.Client.Proxy;
using Dynamo.Client.Timing;
using Dynamo.Core.Membership;

namespace Dynamo.Client;

/// <summary>
/// What the library may assume of an <see cref="IDynamoClient"/>. A decorator may change keys and values, and a mock has no
/// cluster, so both get the defaults. No other code tests for a <see cref="DynamoClient"/>.
/// </summary>
internal static class ClientKnowledge
{
    private static readonly TimeSpan DefaultTimeout = new DynamoClientOptions().Timeout;

    extension(IDynamoClient client)
    {
        /// <summary>Null: the client is a decorator or a mock.</summary>
        public DynamoClient? Undecorated => client as DynamoClient;

        public ClientClock Clock => client.Undecorated?.Clock ?? ClientClock.Real;

        public TimeSpan Timeout => client.Undecorated?.Timeout ?? DefaultTimeout;

        /// <summary>The cluster's state, as far as the client has heard.</summary>
        public ClusterState? State => client.Undecorated?.State;

        /// <summary>Whether a put may have <see cref="LibrarySettings.OwnsValue"/>, which a decorator might forward with other bytes.</summary>
        public bool TakesOwnedValues => client.Undecorated is not null;

        /// <summary>As far as the client has heard.</summary>
        public bool IsLinearizable(string bucket) => client.State?.IsLinearizable(bucket) == true;

        /// <summary>A random number other than 0. A real client's source is seeded in simulations.</summary>
        public ulong NewId() => client.Undecorated?.NextWriteId() ?? (ulong)Random.Shared.NextInt64(1, long.MaxValue);
    }
}
