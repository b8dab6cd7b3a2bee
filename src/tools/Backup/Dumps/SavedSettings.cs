using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>The shared users and options of a cluster, which a backup has if it may read them.</summary>
internal static class SavedSettings
{
    public const string Absence = "Users and options are not in this backup.";

    /// <summary>The command that returns them, or null while they are not shared.</summary>
    public static string[] Question { get; } = ["CLUSTER", "SETTINGS", "EXPORT"];

    /// <summary>Why the reply to <see cref="Question"/> does not have them; null if it does.</summary>
    public static string? FaultOf(Reply reply, CommandText commands, string address) => reply.IsError
        ? $"The shared settings cannot be read: {reply.Text}"
        : reply.IsNull ? $"The cluster shares no settings. To switch that on: {commands.Tool($"shared-settings {address} on")}" : null;

    /// <summary>Reads them, or else says why the backup lacks them; false after an error, which is printed.</summary>
    public static bool TryExport(ClusterNode node, ClusterRequest request, ClusterLog log, out byte[]? settings, out string? lack)
    {
        (settings, lack) = (null, null);
        if (request.WithoutSettings) return true;
        bool isAnswered = node.TryRequest(out Reply reply, out string fault, Question) || node.MissingAnswer is null;
        lack = isAnswered ? FaultOf(reply, log.Commands, node.Address) : $"The shared settings cannot be read: {fault}";
        if (lack is null) settings = reply.Bytes;
        if (lack is null || (isAnswered && !request.WithSettings)) return true;
        log.Bad($"[ERR] Nothing was changed. {lack}");
        return false;
    }

    /// <summary>The step that replaces those of a cluster. It comes last, since the tool's own user may have other rights then.</summary>
    public static PlanStep Import(ClusterMap map, byte[] saved, ClusterRequest request, ClusterLog log) =>
        new("settings", "Replace the users and the shared options with those of the backup", () =>
        {
            ClusterNode node = map.Nodes[0];
            if (MemorySettings.Fit(saved, map, log) is not { } settings) return false;
            if (!node.Ask(out Reply users, "ACL", "LIST") || !node.Ask(out Reply own, "ACL", "WHOAMI")
                || !node.Ask(out Reply option, "CONFIG", "GET", "masteruser")) return false;
            string ofNodes = option.Elements is [_, { Bytes.Length: > 0 } name] ? TextOf(name) : "default";
            var restored = RestoredUsers.Of(settings, users.Elements.Select(TextOf), [ofNodes, TextOf(own)], request.MachineUsers);
            if (node.CallAll([["CLUSTER"u8.ToArray(), "SETTINGS"u8.ToArray(), "IMPORT"u8.ToArray(), restored.Settings]]) is null)
                return false;
            log.Line("The cluster has the users and options of the backup, and shares them.");
            if (restored.Kept.Count > 0)
                log.Note($"*** The users of the nodes and of this command also keep their passwords: {string.Join(", ", restored.Kept)}.");
            if (restored.LockedOut.Count > 0)
            {
                log.Warn($"*** These users had passwords that no longer work: {string.Join(", ", restored.LockedOut)}. "
                    + "If a backup service or another client needs one, add it again with ACL SETUSER.");
            }

            return true;
        });

    // As in the shared document, each byte is a character.
    private static string TextOf(Reply reply) => Encoding.Latin1.GetString(reply.Bytes);
}
