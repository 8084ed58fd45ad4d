using System.ComponentModel;
using Dynamo.Core.Ring;

namespace Dynamo.Client;

/// <summary>Members of the first release. As extensions they stay out of the records' JSON and text.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ClientCompatibility
{
    extension(WriteReceipt receipt)
    {
        /// <summary>The same as <see cref="WriteReceipt.FallbackFor"/>.</summary>
        public NodeId? StandsInFor => receipt.FallbackFor;

        /// <summary>The same as <see cref="WriteReceipt.IsSynced"/>.</summary>
        public bool Synced => receipt.IsSynced;
    }

    /// <summary>Deconstructs the settings without <see cref="RequestSettings.Ttl"/>.</summary>
    public static void Deconstruct(
        this RequestSettings settings,
        out int? n, out int? r, out int? w, out int? pr, out int? pw, out int? dw, out TimeSpan? timeout) =>
        (n, r, w, pr, pw, dw, timeout, _) = settings;
}
