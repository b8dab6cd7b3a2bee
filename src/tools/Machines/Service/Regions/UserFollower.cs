using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Repeats in this region how the users of its source have changed since the <see cref="UserBaseline"/>.</summary>
internal sealed class UserFollower(string ownId, NodeSession node)
{
    /// <summary>Returns the names of the users that it has changed.</summary>
    public List<string> Follow(string sourceId, NodeSession source)
    {
        // The entry is read before the users, so that a manager which has been replaced meanwhile fails to store its plan.
        string? stored = node.Facts.Get(UserBaseline.Entry);
        UserBaseline? ofSource = UserBaseline.Parse(source.Facts.Get(UserBaseline.Entry));
        if (IsCatchingUp(source)) return [];
        Dictionary<string, string> endedLogins = source.Facts.ReadCopy(EndedLogins.Prefix);
        Reply listed = source.Call("ACL", "LIST");
        Dictionary<string, ListedUser> theirs = UserBaseline.UsersIn(listed);
        Dictionary<string, ListedUser> ours = UserBaseline.UsersIn(node.Call("ACL", "LIST"));
        UserBaseline? baseline = UserBaseline.Parse(stored)?.Settled(ours);
        // After a switch, the new source knows best what the two had in common.
        if (ofSource?.SourceId == ownId && ofSource.Generation > (baseline?.Generation ?? -1)) baseline = ofSource.Settled(theirs);
        if (baseline is null) return [];
        baseline = baseline with { SourceId = sourceId, Generation = Math.Max(baseline.Generation, (ofSource?.Generation ?? 0) + 1) };
        if ((baseline with { Users = theirs }).Encode() == stored)
        {
            EndedLogins.Copy(endedLogins, node.Facts);
            return [];
        }

        // Without this, a user that an interrupted round has made would count as made here, and outlive its deletion in the source.
        string plan = (baseline with { Pending = [.. theirs.Values.Except(baseline.Users.Values)] }).Encode();
        if (!node.Facts.TrySet(UserBaseline.Entry, stored, plan)) return [];
        List<string> changed = Apply(baseline.Users, theirs, [.. listed.Elements.Select(static it => it.Text)]);
        node.Facts.TrySet(UserBaseline.Entry, plan, (baseline with { Users = theirs }).Encode());
        EndedLogins.Copy(endedLogins, node.Facts);
        return changed;
    }

    // Its users may be older than those of this region, from which it is about to take them.
    private static bool IsCatchingUp(NodeSession source) =>
        InfoText.Number(source.Call("INFO", "facts").Text, OperationStatus.PauseField) == 1
        && !source.KnownOperations().Exists(static it => it is { Kind: OperationKind.Restore, Pause: not PauseStage.None });

    /// <summary>Repeats the changes from one list to another. A user that this region refuses holds up no other revocation.</summary>
    public List<string> Apply(Dictionary<string, ListedUser> before, Dictionary<string, ListedUser> theirs, string[] lines)
    {
        List<string> changed = [], failures = [];
        foreach (string name in before.Keys.Union(theirs.Keys))
        {
            if (before.GetValueOrDefault(name) == theirs.GetValueOrDefault(name)) continue;
            // ACL SETUSER has no condition, and the operator may have revoked this user since the round began.
            ListedUser? own = UserBaseline.UsersIn(node.Call("ACL", "LIST")).GetValueOrDefault(name);
            ListedUser? merged = ListedUser.Merge(before.GetValueOrDefault(name), theirs.GetValueOrDefault(name), own);
            if (merged == own) continue;
            string line = lines.FirstOrDefault(it => it.Split(' ')[1] == name, "");
            try
            {
                node.Call(merged is null ? ["ACL", "DELUSER", name] : ["ACL", "SETUSER", name, .. merged.RulesFrom(own, line)]);
                changed.Add(name);
            }
            catch (MachineException e)
            {
                failures.Add($"The user {name} cannot be changed as in the source. {e.Message}");
            }
        }

        return failures.Count == 0 ? changed : throw new MachineException(failures[0]);
    }
}
