namespace Dynamo.Client;

/// <summary>The other data centres that must have a write, each on its own W primaries, before the write returns.</summary>
public enum DatacenterWait
{
    /// <summary>The write follows in the background.</summary>
    None,

    /// <summary>Any other data centre of the bucket.</summary>
    One,

    /// <summary>All other data centres of the bucket, and at least one.</summary>
    All,
}
