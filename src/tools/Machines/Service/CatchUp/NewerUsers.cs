using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// The users of a catch-up. They are not in the log of changes, and reach a backup or a standby seconds after the data. So a source with
/// newer keys can have older users, which would undo a revocation. It also misses a login that is granted and revoked within that time.
/// </summary>
internal sealed class NewerUsers(MachineDirectory machine, CatchUpOrder order, Func<BucketOptions> access, ClusterLog log)
{
    // Above the time between two rounds of a standby's UserFollower.
    private const int StandbyDelayMs = 10_000;

    public static string DigestAt(NodeSession node) => UserDigest.Of(UserBaseline.UsersIn(node.Call("ACL", "LIST")));

    /// <summary>Takes the result of <see cref="DigestAt"/> from the start of the catch-up.</summary>
    public void CopyTo(NodeSession node, string firstDigest, Action beforeWrite)
    {
        // A promoted region keeps what was changed in it alone, as it did while it followed.
        Dictionary<string, ListedUser> own = UserBaseline.UsersIn(node.Call("ACL", "LIST"));
        Dictionary<string, ListedUser>? before = order.Kind == OperationKind.Promotion ? BaselineOf(node)?.Settled(own).Users : own;
        if (before is null || order.Sources.Select(TryRead).MaxBy(static it => it?.UnixMs) is not var (lines, unixMs))
        {
            log.Warn("*** No source has this region's users, so they stay as they are. Repeat any recent revocation.");
            return;
        }

        Dictionary<string, ListedUser> theirs = UserBaseline.ByName(lines);
        string[] differing = [.. before.Keys.Union(theirs.Keys).Where(it => before.GetValueOrDefault(it) != theirs.GetValueOrDefault(it))];
        if (differing is []) return;
        // A recovery has no baseline that could tell the operator's later changes from those of the source.
        bool mayBeOlder = unixMs <= order.UsersUnixMs || unixMs <= TheftRecord.Of(machine)?.EndUnixMs;
        string[] staying = mayBeOlder ? differing
            : order.Kind == OperationKind.Recovery ? UserDigest.ChangedAmong(differing, firstDigest, UserDigest.Of(own)) : [];
        // If a shard has never stopped, the cluster has missed no change.
        string[] doubtful = !mayBeOlder || order.UsersUnixMs == long.MaxValue ? []
            : [.. staying.Where(name => own.TryGetValue(name, out ListedUser? user) && MayHaveMore(user, theirs.GetValueOrDefault(name)))];
        if (staying.Except(doubtful).ToArray() is [_, ..] kept)
            log.Warn($"*** These users differ in the source, but may be older there, and stay: {string.Join(", ", kept)}.");
        foreach (string name in doubtful) SwitchOff(node, name, beforeWrite);
        if (staying.Length == differing.Length) return;
        foreach (string name in staying)
        {
            before.Remove(name);
            theirs.Remove(name);
        }

        beforeWrite();
        List<string> changed = new UserFollower(machine.Settings.Cluster, node).Apply(before, theirs, lines);
        string names = string.Join(", ", changed.Select(name => theirs.ContainsKey(name) ? name : $"{name} (deleted)"));
        if (changed.Count > 0) log.Line($"These users are now as they were at {log.Commands.Time(unixMs)}: {names}.");
    }

    // What was granted and revoked between two readings of the source looks like a grant that the source has yet to see.
    private bool MayHaveMore(ListedUser own, ListedUser? theirs)
    {
        if (!own.IsOn) return false;
        if (theirs is not { IsOn: true } || theirs.Permissions != own.Permissions) return true;
        // The rotations of this password have their own versions.
        IEnumerable<string> rotated = own.Name != "default" ? []
            : machine.AcceptedSecrets(MachineSecrets.Password).Select(static password => "#" + UserPasswords.HashOf(password));
        return own.EachLogin.Except(theirs.EachLogin).Except(rotated).Any();
    }

    private void SwitchOff(NodeSession node, string name, Action beforeWrite)
    {
        beforeWrite();
        node.Call("ACL", "SETUSER", name, "off");
        EndedLogins.TryAdd(machine, node, name);
        AdvisedCommand enable = log.Commands.ForClientPort("acl", "setuser", log.Commands.Quoted(name), "on");
        log.Warn($"*** The user {name} is switched off: it has a password or a right that the source lacks, and that may have been "
            + $"revoked. If it has not, run: {enable}");
    }

    private static UserBaseline? BaselineOf(NodeSession node) => UserBaseline.Parse(node.Facts.Get(UserBaseline.Entry));

    private (string[] Lines, long UnixMs)? TryRead(DataSource source)
    {
        try
        {
            if (source.Kind == SourceKind.Backup) return source.ReadBackup(access, log.Commands, backup => backup.UsersOf(order.Copy.Era));
            (Endpoint member, StandbyStatus status) = source.AskRegion(machine);
            using var standby = new NodeSession(machine, [member]);
            if (BaselineOf(standby) is not { } seen) return null;
            return ([.. seen.Users.Values.Select(static it => it.Line)], status.Stamp - StandbyDelayMs);
        }
        catch (Exception e) when (source != order.Newest && MachineException.IsExpected(e))
        {
            log.Warn($"*** The users of {source.Title} cannot be read, and may be newer: {e.Message}");
            return null;
        }
    }
}
