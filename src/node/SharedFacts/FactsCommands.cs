using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Access;
using Hexad.Calls;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Control;
using Hexad.Durability;
using Hexad.Serving;

namespace Hexad.SharedFacts;

/// <summary>The commands about registered readers and shared settings.</summary>
public static class FactsCommands
{
    private const Flags Usual = Flags.Admin | Flags.Stale | Flags.Loading | Flags.NoScript | Flags.NoMulti;

    [Command("CLUSTER|READERS", arity: -3, Usual, Group.Cluster, since: "8.4.0", syntax: "action:(CHECK | REMOVE id | USERS)",
        Summary = "Checks that no backup or standby needs changes that only this node has, removes one, or compares their users.",
        Complexity = "O(N) where N is the number of nodes.")]
    public static void Readers(ref CommandContext call, Session session, ClusterModule? cluster, CallsModule? calls, FactsModule? facts)
    {
        if (!ClusterCommands.IsReady(ref call, cluster, out _)) return;
        string id = Encoding.Latin1.GetString(call[call.Count - 1]);
        if (call.Count == 3 && call.IsKeyword(2, "CHECK"u8)) Await(session, calls!, facts!.CheckReaders);
        else if (call.Count == 4 && call.IsKeyword(2, "REMOVE"u8)) Await(session, calls!, done => facts!.Registry.Remove(id, done));
        else if (call.Count == 3 && call.IsKeyword(2, "USERS"u8)) ListSurplusUsers(ref call, facts!.Registry);
        else call.Reply.Error(ErrorReplies.Syntax);
    }

    [Command("CLUSTER|SETTINGS", arity: -3, Usual, Group.Cluster, since: "8.4.0",
        syntax: "action:(ON | OFF | EXPORT | IMPORT payload | LOCAL | ADMIT)",
        Summary = "Shares the users and options of this node with the whole cluster, or ends, exports, replaces or bypasses that.",
        Complexity = "O(N*M) where N is the number of nodes, and M the size of the settings.")]
    public static void Settings(ref CommandContext call, Session session, ServingModule serving, ClusterModule? cluster, FactsModule? facts)
    {
        serving.Dispatcher.Hide(3);
        if (!ClusterCommands.IsReady(ref call, cluster, out _)) return;
        string action = Encoding.Latin1.GetString(call[2]).ToUpperInvariant();
        if (WhyNot(session, serving.State, action) is { } refusal)
        {
            call.Reply.Error(refusal);
            return;
        }

        switch (action, call.Count)
        {
            case ("ON", 3): facts!.Settings.SwitchOn(session, facts.OwnSettings.Describe(), replacesShared: false); break;
            case ("OFF", 3): facts!.Settings.SwitchOff(session); break;
            case ("EXPORT", 3) when !serving.State.SharesSettings: call.Reply.Null(); break;
            case ("EXPORT", 3): call.Reply.Bulk(Export(facts!.Document)); break;
            case ("IMPORT", 4) when call[3].Length <= 2 * SharedDocument.MaxBytes && DecodeExport(call[3]) is { } exported:
                facts!.Settings.SwitchOn(session, SettingsIn(exported), replacesShared: true);
                break;
            case ("IMPORT", 4): call.Reply.Error("ERR The payload is damaged, or is not from CLUSTER SETTINGS EXPORT"u8); break;
            case ("LOCAL", 3):
                facts!.Settings.KeepLocal(session);
                call.Reply.Ok();
                break;
            case ("ADMIT", 3):
                call.Reply.Ok();
                facts!.Gate.Open();
                break;
            default: call.Reply.Error(ErrorReplies.Syntax); break;
        }
    }

    private static void ListSurplusUsers(ref CommandContext call, Registry registry)
    {
        string[][] rows = [.. registry.SurplusUsers()];
        call.Reply.Array(rows.Length);
        foreach (string[] row in rows)
        {
            call.Reply.Array(row.Length);
            foreach (string text in row) call.Reply.Bulk(Encoding.Latin1.GetBytes(text));
        }
    }

    private static byte[] Export(SharedDocument document)
    {
        const string Mark = SharedDocument.ToolPrefix + ClusterGoal.DefaultsEntry;
        return SharedDocument.Empty.With(new Dictionary<string, string?>(SettingsIn(document)) { [Mark] = document[Mark] }).Encode();
    }

    // A command-line client prints a newline after the payload, whose checksum may end with that byte too.
    private static SharedDocument? DecodeExport(ReadOnlySpan<byte> payload) =>
        SharedDocument.Decode(payload) ?? (payload is [.. var bare, (byte)'\n'] ? SharedDocument.Decode(bare) : null);

    private static string? WhyNot(Session session, NodeState node, string action)
    {
        if ((session.Flags & SessionFlags.Unconfirmed) != 0) return Refusals.IsUnconfirmed;
        if (action == "LOCAL") return session.Port is null ? null : "ERR CLUSTER SETTINGS LOCAL is for the ordinary port of a node";
        return WhyNoRightToUsers(session, node, isRead: action == "EXPORT");
    }

    // The right to manage the cluster must not give that to manage its users.
    internal static string? WhyNoRightToUsers(Session session, NodeState node, bool isRead)
    {
        string[] needed = isRead ? ["acl|list", "config|get"] : ["acl|setuser", "config|set"];
        return session.User is User user
            && !needed.All(it => user.Rights.AllowsCommand(node.Commands.FindFull(Encoding.ASCII.GetBytes(it))!))
            ? $"NOPERM This also needs the rights +{needed[0]} and +{needed[1]}" : null;
    }

    private static Dictionary<string, string?> SettingsIn(SharedDocument document) =>
        document.Entries.Keys.Where(SettingEntries.IsSetting).ToDictionary(static name => name, name => document[name]);

    private static void Await(Session session, CallsModule calls, Action<Action<string?>> run)
    {
        session.Wait();
        calls.Soon(() => run(error => session.EndWait(reply =>
        {
            if (error is null) reply.Ok();
            else reply.Error(error);
        })));
    }
}
