using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Wire;
using Dynamo.Storage.Store;

namespace Dynamo.Actors.Settings;

/// <summary>The setting dynamo.cluster.former-name.</summary>
internal static class FormerName
{
    public static ClusterRename? Read(SettingsReader cluster)
    {
        var (former, name) = (cluster.Text("former-name"), cluster.Text("name"));
        return former.Length == 0 ? null : new ClusterRename(former, saved =>
        {
            if (!saved.TryGetValue(SectionCodec.LinksName, out var links)) return null;
            var from = new ByteReader(links);
            return Renaming.WhyNot(LinkStateCodec.Read(ref from), former, name);
        });
    }
}
