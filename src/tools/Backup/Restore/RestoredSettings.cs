using System.Linq;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Durability;

namespace Hexad.Backup;

/// <summary>Decides whether a restore brings back the users and options of its backup, and prints the reason.</summary>
internal sealed class RestoredSettings(ClusterRequest request, RestoreSource source, ClusterLog log)
{
    /// <summary>Those that the plan imports; null if it imports none.</summary>
    public byte[]? Chosen { get; private set; }

    /// <summary>The step for that, or none; null after an error, which is printed.</summary>
    public PlanStep[]? Plan(ClusterMap map, ClusterLog stepLog)
    {
        // Its service imports the newest ones.
        if (source.IsForNewCluster) return [];
        SettingsRecord? saved = source.Replay is null && source.Dumps is [var first, ..]
            ? SettingsRecord.Of(first) : source.Replay?.Settings;
        byte[]? settings = saved?.Settings;
        bool areStolen = saved?.UnixMs <= request.Theft?.EndUnixMs;
        if (!request.WithSettings)
        {
            if (areStolen) log.Line("Its users and options are from before the end of a theft, and cannot be restored.");
            else if (settings is not null)
                log.Line($"Its users and options are restored only with {log.Option("with-settings")}. "
                    + $"Together with {log.Option("only-definitions")}, that also works afterwards.");
            else if (request.Patterns.Count == 0) log.Line(SavedSettings.Absence);
            return [];
        }

        if (areStolen)
        {
            log.Warn("*** Not restored: the users and options of this backup, which are from before the end of a theft. They may have "
                + "been stolen or revoked, and never return. The cluster keeps its own.");
            if (request.OnlyDefinitions) log.Bad($"[ERR] Nothing was changed. For the rest, leave out {log.Option("with-settings")}.");
            return request.OnlyDefinitions ? null : [];
        }

        if (settings is null)
        {
            log.Bad($"[ERR] {SavedSettings.Absence} Nothing was changed.");
            return null;
        }

        // This shows early whether the cluster can take settings from this user.
        if (!map.Nodes[0].Ask(out Reply present, SavedSettings.Question)) return null;
        // A new cluster has revoked none. One that shares its users, as machines do from the start, may be that of the backup.
        bool mayReturn = request.RevivesLogins || (HasHadNoUsers(map.Nodes[0]) && (IsOtherCluster(map.Nodes[0]) ?? present.IsNull));
        if (new ReturningLogins(request, log).Review(map.Nodes[0], settings, mayReturn) is not { } allowed) return null;
        Chosen = allowed;
        return [SavedSettings.Import(map, allowed, request, stepLog)];
    }

    private bool HasHadNoUsers(ClusterNode node) =>
        node.TryRequest(out Reply mark, out _, "CLUSTER", "FACTS", "GET", SharedDocument.HadUsers) && mark.Elements is []
        && node.TryRequest(out Reply users, out _, "ACL", "USERS")
        && users.Elements.All(user => user.Text == "default" || request.MachineUsers.Contains(user.Text));

    // Null if that is unknown.
    private bool? IsOtherCluster(ClusterNode node) => IdentityOfBackup() is { } saved and not 0
        && node.TryRequest(out Reply info, out _, "INFO", "facts")
        && InfoText.Number(info.Text, "facts_identity") is { } own ? own != saved : null;

    private long? IdentityOfBackup() => source.Replay is { } replay ? replay.Identity
        : source.Dumps.FirstOrDefault(static dump => dump.Slots.Has(0)) is { } first
            ? LogMark.Parse(DumpFacts.Of(first.Fetch()).ChangeMark)?.State?.Settings.Identity : null;
}
