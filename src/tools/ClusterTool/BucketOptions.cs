namespace Hexad.ClusterTool;

/// <summary>The options for object storage.</summary>
public sealed record BucketOptions
{
    /// <summary>Where a backup is uploaded.</summary>
    public string? Address { get; init; }

    /// <summary>The time between the uploads of a continuous backup.</summary>
    public string? Every { get; init; }

    public string? KeyFile { get; init; }

    public bool IsUnencrypted { get; init; }

    /// <summary>Whether the metadata of an EC2 instance may be asked for credentials.</summary>
    public bool UsesInstanceRole { get; init; }
}
