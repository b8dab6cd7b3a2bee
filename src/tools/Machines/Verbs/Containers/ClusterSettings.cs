using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// The options of <c>hexad run</c> that describe the whole cluster. A starting container never overrides the cluster with them:
/// <c>hexad apply</c> commits them, and <c>hexad status</c> reports those that differ.
/// </summary>
internal sealed class ClusterSettings
{
    public static readonly Flag NodeMemory = new(ScaleVerb.NodeMemory, "SIZE", "maxmemory (default: chosen when the cluster forms)");

    public static readonly Flag ContainerMemory =
        new("--container-memory", "SIZE", "The limit of each container. maxmemory follows it, as far as the data allows");

    public static readonly Flag Backup = new("--backup", "DIRECTORY|URL", "Keeps a continuous backup there, or in s3://BUCKET/PREFIX");

    private static readonly Flag Endpoint = new("--bucket-endpoint", "URL", "The bucket's server, if it is not AWS");
    private static readonly Flag Region = new("--bucket-region", "NAME", "The bucket's region");
    private static readonly Flag PlainPort = new("--plain-port", "on|off", "Admits clients without TLS on port 6378");

    private static readonly Flag User =
        new("--user", "NAME[=ROLE]", "A user, whose password is the secret NAME-password; can be repeated") { IsRepeatable = true };

    public static readonly Flag[] Flags = [NodeMemory, ContainerMemory, Backup, Endpoint, Region, PlainPort, User];

    private readonly long? _nodeBytes, _containerBytes;
    private readonly string? _endpoint, _region, _plainPort;

    // Without a role, a new user is an application, and one that exists keeps its rights.
    private readonly (string Name, UserRole? Role)[] _users;

    /// <summary>Throws if an option is invalid.</summary>
    public ClusterSettings(CommandLine line)
    {
        _nodeBytes = line.Value(NodeMemory.Name) is { } size ? InitCommand.NodeBytesOf(size) : null;
        _containerBytes = line.Value(ContainerMemory.Name) is { } limit ? InitCommand.SizeOf(ContainerMemory.Name, limit) : null;
        Target = line.Value(Backup.Name) is { } typed ? BackupTarget.Normalize(typed) : null;
        (_endpoint, _region, _plainPort) = (line.Value(Endpoint.Name), line.Value(Region.Name), line.Value(PlainPort.Name));
        if (_endpoint is not null && !(Uri.TryCreate(_endpoint, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https"))
            throw MachineException.Usage($"{Endpoint.Name} needs a URL that begins with https:// or http://.");
        if (_plainPort is not (null or "on" or "off")) throw MachineException.Usage($"{PlainPort.Name} needs on or off.");
        _users = [.. line.Values(User.Name).Select(static text => text.Split('=', 2))
            .Select(static parts => (UserCommand.RequireNewName(parts[0]), parts is [_, var role] ? UserRole.Find(role) : null))];
    }

    /// <summary>The place of the backup; null if none is given.</summary>
    public string? Target { get; }

    /// <summary>The <c>maxmemory</c> of a new cluster; null if none is given. A size for the nodes wins.</summary>
    public long? NodeBytes =>
        _nodeBytes ?? (_containerBytes is { } bytes ? NewMachine.DefaultNodeBytes(bytes, nodeCount: 1, isSingleShard: false) : null);

    public bool HasBucket => Target is not null && S3Store.IsAddress(Target);

    /// <summary>Throws unless each secret that these settings need is there. It gives this process the bucket's login.</summary>
    public void RequireSecrets(MountedSecrets secrets)
    {
        foreach ((string name, _) in _users) PasswordOf(name, secrets);
        if (HasBucket) UseBucketSecrets(secrets);
    }

    /// <summary>The part of <see cref="RequireSecrets"/> for a bucket.</summary>
    public void UseBucketSecrets(MountedSecrets secrets)
    {
        // A key that only the volumes have would be lost with them.
        secrets.Require(MountedSecrets.BackupKeyFile, "A backup in a bucket");
        KeyRing.Read(secrets.PathOf(MountedSecrets.BackupKeyFile));
        secrets.ExportBucketLogin();
        // The member that applies the settings may have started before they had a bucket.
        if (_endpoint is not null) Ambient.SetVariable("AWS_ENDPOINT_URL", _endpoint);
        if (_region is not null) Ambient.SetVariable("AWS_REGION", _region);
        if (BackupTarget.LoginInEnvironment(usesInstanceRole: false).Count > 0) return;
        throw new MachineException("A backup in a bucket needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, as secrets or as variables.");
    }

    /// <summary>What the cluster has otherwise, in the order in which it is changed.</summary>
    public IEnumerable<Difference> DifferencesIn(NodeSession node, MachineDirectory machine, MountedSecrets secrets)
    {
        long presentBytes = new InfoFields(node.Call("INFO", "memory").Text).Number("maxmemory") ?? 0;
        if (NodeBytes is { } bytes && bytes != presentBytes && !KeepsMemory(presentBytes, bytes, node, machine))
        {
            yield return new Difference($"maxmemory is {SizeText.Of(presentBytes)}, and not {SizeText.Of(bytes)}",
                line => ScaleVerb.Command.RunWithin(line,
                    [$"{NodeMemory.Name}={bytes}", .. line.ArgumentsOf(Consent.Yes, DrainCommand.AllowEviction)]))
            {
                PrecedesUpdate = bytes < presentBytes,
                OtherWay = _nodeBytes is null || presentBytes == 0 ? null
                    : $"To keep the present size, give all containers {NodeMemory.Name} "
                        + (presentBytes % (1 << 20) == 0 ? $"{presentBytes >> 20}mb." : $"{presentBytes}."),
            };
        }

        // The users of a standby follow its source.
        foreach ((string name, UserRole? role) in _users.Where(user => !node.IsStandby()))
            foreach (Difference difference in OfUser(node, name, role, secrets)) yield return difference;

        if (_plainPort is not null && ClientView.Read(machine, node).Ports.HasPlain != (_plainPort == "on"))
        {
            yield return new Difference($"the port without TLS is not {_plainPort}",
                line => ClientsCommand.Command.RunWithin(line, $"--{ClientPorts.Plain}={_plainPort}"));
        }

        if (Target is not null && WhyBackupDiffers(node, machine, secrets) is { } reason)
        {
            string[] key = HasBucket ? [$"--key-file={secrets.PathOf(MountedSecrets.BackupKeyFile)}"] : [];
            // The options name the only backup that the cluster is to have.
            yield return new Difference(reason, line => BackupCommands.Backup.RunWithin(line, [Target, .. key, AdvisedFlags.Replace]));
        }
    }

    /// <summary>Notes the mounted passwords that the users have, also from <c>add-user</c>, so that none returns once revoked.</summary>
    public void RememberPasswords(NodeSession node, MountedSecrets secrets)
    {
        foreach ((string name, _) in _users.Where(user => !node.IsStandby()))
        {
            string hash = UserPasswords.HashOf(PasswordOf(name, secrets));
            if (HasPassword(node, name, hash) && !ProvidedUser.Of(node, name).HasHad(hash))
                ProvidedUser.Update(node.Facts, name, user => user.With(hash));
        }
    }

    // The budget of a new release takes no room that the data needs, or that a standby needs for its source. Smaller containers do.
    private bool KeepsMemory(long presentBytes, long wantedBytes, NodeSession node, MachineDirectory machine)
    {
        if (_nodeBytes is not null || presentBytes < wantedBytes || presentBytes > MachineBudget.MostNodesBytes(_containerBytes!.Value))
            return false;
        ManagedState state = ClusterObserver.StateAt(node, machine, CommandText.Verbs);
        ClusterSize wanted = ClusterSize.Of(state.Goal, state.Cluster) with { NodeMemoryBytes = wantedBytes };
        return node.IsStandby() || state.Cluster.Nodes.Count(static it => it is { Serves: true, IsLoading: false }) < wanted.Shards
            || !wanted.Holds(state.Cluster, SizeRefusals.RoomyPercent);
    }

    private static IEnumerable<Difference> OfUser(NodeSession node, string name, UserRole? role, MountedSecrets secrets)
    {
        string password = PasswordOf(name, secrets), hash = UserPasswords.HashOf(password);
        bool exists = node.HasUser(name);
        var provided = ProvidedUser.Of(node, name);
        if (exists && role is not null && role.Name != provided.Role)
        {
            yield return new Difference($"the user {name} has not been given the role {role.Name}", line =>
            {
                UserCommand.ChangeRole(line, node, name, role);
                ProvidedUser.Update(node.Facts, name, user => user with { Role = role.Name });
            });
        }

        if (HasPassword(node, name, hash)) yield break;
        yield return new Difference($"the user {name} does not exist, or has another password", line =>
        {
            UserRole ofNewUser = role ?? UserRole.Find(null);
            UserCommand.Provide(line, node, name, ofNewUser, password);
            ProvidedUser.Update(node.Facts, name, user => user.With(hash) with { Role = exists ? user.Role : ofNewUser.Name });
        })
        {
            Obstacle = !provided.HasHad(hash) ? null
                : $"{secrets.PathOf(MountedSecrets.FileOfUser(name))} has a password that was revoked. Put a new one there.",
        };
    }

    private static bool HasPassword(NodeSession node, string name, string hash) =>
        UserPasswords.HashesIn(node.Call("ACL", "GETUSER", name)).Contains(hash);

    private static string PasswordOf(string user, MountedSecrets secrets) =>
        secrets.Require(MountedSecrets.FileOfUser(user), $"The user {user}");

    private string? WhyBackupDiffers(NodeSession node, MachineDirectory machine, MountedSecrets secrets)
    {
        BackupAssignment? backup = BackupAssignment.Parse(node.Known(BackupAssignment.Entry));
        if ((backup?.Target ?? BackupAssignment.Off) != Target) return $"the backup does not go to {Target}";
        if (backup is null && Origin.Of(machine) is not null) return "the backup has not been switched off since the restore";
        if (backup is { IsOn: true, IsBucket: false } && node.KnownGoal()?.Find(backup.Machine) is not { Stays: true })
            return "the machine of the backup has left";
        if (!HasBucket) return null;
        RequireSecrets(secrets);
        string keyFile = secrets.PathOf(MountedSecrets.BackupKeyFile);
        bool hasKey = !Files.ReadLines(keyFile).Except([.. machine.FindSecret(BackupTarget.KeySecret)?.Split('\n') ?? [], ""]).Any();
        return hasKey && BackupTarget.IsStoredAccess(machine, keyFile: null, usesInstanceRole: false) ? null
            : "the bucket has another key or other credentials";
    }
}

/// <summary>One of the <see cref="ClusterSettings"/> that is not in effect.</summary>
/// <param name="Text">A clause that says so.</param>
/// <param name="Apply">Changes the cluster, or throws.</param>
internal sealed record Difference(string Text, Action<CommandLine> Apply)
{
    /// <summary>Whether the cluster must change before its containers do, since these will be smaller.</summary>
    public bool PrecedesUpdate { get; init; }

    /// <summary>How the options can follow the cluster instead; usually null.</summary>
    public string? OtherWay { get; init; }

    /// <summary>Why it must not be applied, and what to do first; usually null.</summary>
    public string? Obstacle { get; init; }
}
