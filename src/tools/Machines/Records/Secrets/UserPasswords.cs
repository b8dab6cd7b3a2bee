using System;
using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;
using System.Text;

using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary>
/// Changes the passwords of the nodes' users for a rotation. The shared users decide what logs in, since ACL SETUSER and CONFIG SET change
/// them too. So a password is only added before its first use, and never because a file has it.
/// </summary>
/// <param name="nodes">Those of this machine.</param>
/// <param name="mayGoOn">False once a later change has begun.</param>
internal sealed class UserPasswords(LocalNodes nodes, Func<bool>? mayGoOn = null)
{
    public static readonly string[] Names = [MachineSecrets.Password, MachineSecrets.NodePassword];

    private const int ChangeMs = 30_000, RetryMs = 1000;

    public static string HashOf(string password) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(password)));

    public static HashSet<string> HashesIn(Reply user) => [.. user.Find("passwords")?.Elements.Select(static hash => hash.Text) ?? []];

    /// <summary>Whether the applications' user has no password but the one that the end of the rotation takes away.</summary>
    public static bool HasOnlyFormer(MachineDirectory machine, NodeSession node) =>
        HashesIn(node.Call("ACL", "GETUSER", UserOf(MachineSecrets.Password)))
            .SetEquals([HashOf(SecretEntry.InFiles(machine, MachineSecrets.Password).Former)]);

    /// <summary>Whether the password in the machine's file still belongs to the applications' user.</summary>
    public static bool IsValid(MachineDirectory machine, NodeSession node) =>
        HashesIn(node.Call("ACL", "GETUSER", UserOf(MachineSecrets.Password))).Contains(HashOf(machine.Secret(MachineSecrets.Password)));

    /// <summary>Does what must precede a round. Users are shared, so the first node of a cluster changes them for all.</summary>
    public void Prepare(SecretEntry present, SecretEntry coming)
    {
        foreach (Endpoint node in nodes.Running())
        {
            if (coming.Used == present.Next) Add(node, coming.Name, coming.Used);
            if (!coming.IsRotating) KeepOnly(node, coming.Name, coming.Used, present.Former);
        }
    }

    /// <summary>Adds a password that is already in use elsewhere. A node that refuses the old login has newer users.</summary>
    public void AddMissed(SecretEntry coming)
    {
        foreach (Endpoint node in nodes.Running().Where(nodes.Answers)) Add(node, coming.Name, coming.Used);
    }

    /// <summary>Sets the passwords of the files on nodes without shared users, which learn in no other way what they have missed.</summary>
    public void FollowFiles(SecretEntry files)
    {
        foreach (Endpoint node in nodes.Running())
        {
            if (InfoText.Number(nodes.Call(node, "INFO", "facts").Text, "facts_shared_settings") == 1) continue;
            Add(node, files.Name, files.Next.Length > 0 ? files.Next : files.Used);
            if (!files.IsRotating) KeepOnly(node, files.Name, files.Used, former: "");
        }
    }

    /// <summary>Throws while a node still has such a password of applications. It gets its users from other nodes.</summary>
    public void RequireRevoked(IEnumerable<string> hashes)
    {
        foreach (Endpoint node in nodes.Running())
        {
            if (HashesIn(nodes.Call(node, "ACL", "GETUSER", UserOf(MachineSecrets.Password))).Overlaps(hashes))
                throw new MachineException($"The node {node} still accepts a revoked password. It must reach the others, or restart.");
        }
    }

    private static string UserOf(string secret) => secret == MachineSecrets.Password ? "default" : MachineDirectory.User;

    private void Add(Endpoint node, string secret, string password) =>
        Change(node, UserOf(secret), hashes => hashes.Contains(HashOf(password)) ? [] : [">" + password]);

    // If the operator has revoked the one to keep, theirs stay.
    private void KeepOnly(Endpoint node, string secret, string kept, string former) => Change(node, UserOf(secret), hashes =>
        (hashes.Contains(HashOf(kept)) ? hashes.Except([HashOf(kept)]) : hashes.Intersect([HashOf(former)])).Select(static it => "!" + it));

    private void Change(Endpoint node, string user, Func<HashSet<string>, IEnumerable<string>> rulesFor)
    {
        string[]? Command()
        {
            string[] rules = [.. rulesFor(HashesIn(nodes.Call(node, "ACL", "GETUSER", user)))];
            if (mayGoOn?.Invoke() == false) throw new MachineException(Ledger.Overtaken);
            return rules.Length == 0 ? null : ["ACL", "SETUSER", user, .. rules];
        }

        // Right after the previous round, nodes may still be logging in to each other.
        if (Polling.Until(() => Command() is not { } command || nodes.TryCall(node, command) is not null, ChangeMs, RetryMs)) return;
        if (Command() is { } refused) nodes.Call(node, refused);
    }
}
