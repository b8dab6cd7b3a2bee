using System;

namespace Hexad.ClusterTool;

/// <summary>The options for object storage.</summary>
public sealed record BucketOptions
{
    /// <summary>Where a backup is uploaded.</summary>
    public string? Address { get; init; }

    /// <summary>The time between the uploads of a continuous backup.</summary>
    public string? Every { get; init; }

    public string? KeyFile { get; init; }

    /// <summary>Returns the variables of AWS, in place of the environment.</summary>
    public Func<string, string?>? Variables { get; init; }

    /// <summary>The chain of backups that is read, if the prefix has several; null to ask the user.</summary>
    public string? Chain { get; init; }

    /// <summary>Makes the user's command for the address of one chain; null to offer only the addresses.</summary>
    public Func<string, string>? CommandFor { get; init; }

    public bool IsUnencrypted { get; init; }

    /// <summary>Whether the metadata of an EC2 instance may be asked for credentials.</summary>
    public bool UsesInstanceRole { get; init; }
}
