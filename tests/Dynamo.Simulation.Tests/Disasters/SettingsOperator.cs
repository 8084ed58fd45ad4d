using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Access;
using Dynamo.Core.Indexes;
using Dynamo.Core.Patches;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>Changes the options, feeds, indexes and grants of a few buckets that have no keys.</summary>
internal sealed class SettingsOperator(SimCluster cluster, DynamoAdmin admin, Random random)
{
    private const string Credential = "token:app";
    private const long HourMs = 3_600_000;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly string[] Buckets = ["s1", "s2", "s3"];

    /// <param name="changesN">Only for a cluster whose keys are not judged.</param>
    public void Change(int commands, bool changesN = false)
    {
        for (var i = 0; i < commands; i++)
        {
            try
            {
                cluster.Finish(SendAsync(Buckets[random.Next(Buckets.Length)], changesN));
            }
            catch (DynamoBadRequestException e)
            {
                // For example, a protected bucket refuses a shorter TTL.
                cluster.World.Note($"operator: {e.Message}");
            }
        }
    }

    public void DropIndexes()
    {
        var contact = cluster.Members.First();
        foreach (var index in IndexGeneration.DeclaredIn(contact.State))
            cluster.Finish(admin.DropIndexAsync(contact.Address, index.Bucket, index.Name, Timeout));
    }

    /// <summary>Each setting of a node in words. A bucket without options has the default TTL and N, which must stay too.</summary>
    public Dictionary<string, string> SettingsAt(SimNode node)
    {
        var state = cluster.Run(admin.DirectoryAsync(node.Address, Timeout), DisasterSite.Limit).State;
        var rights = new AccessPolicy(state.Entries, cluster.Name).RightsOf(Credential);
        var settings = new Dictionary<string, string>();
        foreach (var bucket in Buckets)
        {
            var options = state.OptionsOf(bucket, cluster.Shape.Default);
            var hasOptions = state.Buckets.ContainsKey(bucket);
            foreach (var field in BucketOption.Fields.Where(field => hasOptions || field.Name is "ttl" or "n"))
                settings[$"{field.Name} of {bucket}"] = field.Format(field.Get(options));
            foreach (var option in BucketOption.Registers)
                if (option.Get(state, bucket) is { } value) settings[$"{option.Name} of {bucket}"] = option.Format(value);
            if (!GrantEntries.All(state.Entries).Any(grant => grant.Name == bucket)) continue;
            foreach (var right in (AccessRight[])[AccessRight.Read, AccessRight.Write])
                if (!rights!.Allows(right, bucket)) settings[$"{right} access to {bucket}"] = "denied";
        }
        foreach (var index in IndexGeneration.AllIn(state)) settings[$"index {index.Name} of {index.Bucket}"] = index.Label;
        return settings;
    }

    private Task SendAsync(string bucket, bool changesN)
    {
        var contact = cluster.Members.First().Address;
        return random.Next(changesN ? 10 : 9) switch
        {
            0 or 1 => PatchAsync("ttl", random.Next(3) * HourMs),
            2 => PatchAsync("r", random.Next(1, 4)),
            3 => PatchAsync("protected", random.Next(2)),
            4 => PatchAsync("allow-stale", random.Next(2)),
            5 => PatchAsync("feed", random.Next(3) * HourMs),
            6 => admin.DeclareIndexAsync(contact, bucket, "city", new($"field{random.Next(3)}"), Timeout),
            7 => admin.DropIndexAsync(contact, bucket, "city", Timeout),
            8 => admin.GrantAsync(contact, new(Credential, (AccessRight)random.Next(3), bucket), Timeout),
            _ => PatchAsync("n", 4),
        };

        Task PatchAsync(string name, long value) => admin.PatchBucketAsync(
            contact, new BucketPatch(bucket).With(BucketOption.All.Single(option => option.Name == name), value), Timeout);
    }
}
