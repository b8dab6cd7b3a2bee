using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>What <c>recover</c>, <c>doctor</c> and <c>hexad status</c> say about a <see cref="KeyLoss"/>.</summary>
/// <param name="commands">The form of the commands.</param>
/// <param name="address">A node of the cluster. The commands for a machine need none.</param>
public sealed class LostKeyAdvice(CommandText commands, string address = "")
{
    /// <summary>The command that opens slots without their keys.</summary>
    public AdvisedCommand Acceptance(string slots) => commands.IsOnMachine
        ? commands.ForMachine("mend", "slots", "--accept-loss", slots)
        : commands.ForCluster("recover", address, commands.Option("accept-loss"));

    /// <summary>It is a fault while the slots are closed.</summary>
    public Finding FindingOf(KeyLoss loss)
    {
        string slots = loss.Slots.Describe(',');
        Finding found = Finding.Risk(FindingCode.KeysLost, slots,
            $"Slots {slots} lack their former keys{(loss.IsClosed ? ", and are closed to applications" : "")}.",
            $"'recover' has given them up at {TimeText.Of(loss.UnixMs)}, and no restore has brought them back.",
            "To get them from a backup: " + Restore(slots, loss.BackupPosition).If(Precondition.Chosen)
            + "\n    To go on without them, which changes no data: " + Acceptance(slots).If(Precondition.Chosen));
        return loss.IsClosed ? found with { Severity = Severity.Fault } : found;
    }

    private AdvisedCommand Restore(string slots, string? position) =>
        position is null ? commands.ForMissingKeys(address, Placeholder.Backup, slots)
        : commands.IsOnMachine ? commands.ForMachine("restore", "--only-slots", slots, "--merge", "--until", KeyLoss.EndOf + position)
        : commands.ForCluster("restore", address, Placeholder.Folder, commands.Option("only-slots"), slots, commands.Option("only-missing"),
            commands.Option("until"), KeyLoss.EndOf + position);
}
