using System;
using System.Collections.Generic;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>The buckets and directories for the backups of a managed life.</summary>
internal sealed class BackupPlaces(ManagedLife life)
{
    private readonly Dictionary<string, VirtualBucket> _buckets = [];
    private int _folderCount, _loginCount;

    public VirtualBucket this[string target] => _buckets[target];

    /// <summary>A new target: mostly a bucket.</summary>
    public string Draw() =>
        life.Plan.Verb != SetupVerb.Run && life.Dice.OneIn(3) ? $"/var/backups/hexad/{++_folderCount}" : NewBucket();

    /// <summary>Creates a bucket, and gives the operator's shell its login.</summary>
    public string NewBucket()
    {
        const string AccessKey = "operator";
        string name = $"bucket{_buckets.Count + 1}", target = $"s3://{name}/history";
        _buckets[target] = life.Simulator.Buckets.Create(name, AccessKey);
        _buckets[target].IfMatch = life.Dice.Of(Enum.GetValues<IfMatchSupport>());
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", AccessKey);
        Ambient.SetVariable("AWS_SECRET_ACCESS_KEY", $"secret{_loginCount}");
        return target;
    }

    public void Assign(Region region, string target) => life.Operator.Achieve(region, $"backup {target} --replace");

    /// <summary>Gives each region that has a bucket a new login for it.</summary>
    public void ReplaceLogins()
    {
        Ambient.SetVariable("AWS_SECRET_ACCESS_KEY", $"secret{++_loginCount}");
        foreach (Region region in life.Regions)
            if (region.Backup is { IsOn: true, IsBucket: true } backup) Assign(region, backup.Target);
    }

    /// <summary>A backup to a directory stays on its server until the operator moves it.</summary>
    public void MoveOff(Server server)
    {
        if (server.Region.Backup is { IsOn: true, IsBucket: false } backup && backup.Machine == server.Address)
            Assign(server.Region, backup.Target);
    }

    /// <summary>All buckets that exist now fail.</summary>
    public IDisposable Fail(BucketFault fault)
    {
        List<VirtualBucket> buckets = [.. _buckets.Values];
        buckets.ForEach(bucket => bucket.Fault = fault);
        return new Undo(() => buckets.ForEach(static bucket => bucket.Fault = BucketFault.None));
    }

    /// <summary>Null if the source reports that its backup has all writes up to a time.</summary>
    public string? LackUntil(long unixMs) => life.Source.RestorableUntilMs >= unixMs ? null : "the backup does not advance";
}
