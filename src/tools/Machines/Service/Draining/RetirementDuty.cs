using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// Keeps the list of the cluster's machines in a file. When this machine has been taken out, also as a lost one that is back, it deletes
/// the secrets and stops the service. That needs a <see cref="RemovalNotice"/>, or a committed goal from another machine: silence or
/// an error proves nothing.
/// </summary>
internal sealed class RetirementDuty(MachineDirectory machine) : IDisposable
{
    private const int ConfirmationMs = 15_000, WritePauseMs = 3_600_000;
    private const string RetiredMark = "retired", MembersFile = "members";

    private readonly NodeSession _node = new(machine, machine.Nodes);
    private readonly MachineIdentity _identity = new(machine);
    private long _questionCount, _confirmedUntilMs;

    /// <summary>Deletes the secrets and stops the service. It is a duty of its own, so that no silent machine delays it.</summary>
    public static Duty Ending => new("retirement", 500, static context =>
    {
        if (!HasRetired(context.Machine)) return;
        DeleteSecrets(context.Machine);
        context.Log(Explanation(context.Machine));
        context.StopMachine();
    });

    public Duty Duty => new("list of machines", 1000, Run) { Resources = this };

    /// <summary>Whether another machine's goal and CLUSTER NODES show that a machine is out.</summary>
    public static bool IsOut(string address, ClusterGoal goal, IReadOnlyList<NodeView> views) =>
        goal.Find(address) is null && views.All(view => view.Host != address);

    /// <summary>A former member may have joined another region, which has the same secrets, and a goal without this machine.</summary>
    public static bool IsInSameCluster(MachineDirectory machine, string address) =>
        Peers.Call(machine, machine.Settings.ServiceAt(address), "CLUSTER") is [var name] && name == machine.Settings.Cluster;

    /// <summary>The machines of the last goal that had this one. A node forgets them when it is reset.</summary>
    public static string[] LastMembers(MachineDirectory machine) => AddressList.Read(machine.PathOf(MembersFile));

    /// <summary>What the log and each command say from then on.</summary>
    public static string Explanation(MachineDirectory machine) =>
        $"This machine has been taken out of its cluster, and has deleted its secrets. Its data stays in {machine.Root}, and may have keys "
        + "that the cluster lacks. To use it again, run 'hexad join TOKEN', which sets that data aside and says how to get keys from it.";

    /// <summary>Ends all writes at once, and for good. <see cref="Ending"/> or the next start does the rest.</summary>
    public static void Begin(MachineDirectory machine)
    {
        // This comes first, since it also works on a full disk.
        Task<bool>[] pauses = [.. machine.Nodes.Select(node => Ambient.Start(() => TryPauseWrites(machine, node)))];
        foreach (Task<bool> pause in pauses) Ambient.ResultOf(pause);
        Mark(machine);
    }

    /// <summary>Leaves the nodes' data and log files, in a directory that <c>join</c> may use again.</summary>
    public static void DeleteSecrets(MachineDirectory machine)
    {
        // CONFIG REWRITE saves passwords in the nodes' configuration files.
        string[] files =
        [
            machine.Certificates.Files.KeyFile, new MachineIdentity(machine).RosterFile,
            .. Enumerable.Range(0, machine.Settings.NodeCount).Select(new NodeConfigs(machine).FileOf),
        ];
        Mark(machine);
        machine.Certificates.Own.Remove();
        foreach (SpoolFolder spool in SpoolFolder.AllOf(machine)) spool.NoteLogin(null);
        foreach (string file in files.Where(Files.Exists)) MachineDirectory.Delete(file);
        if (Files.FolderExists(machine.SecretsFolder)) Files.DeleteFolder(machine.SecretsFolder, recursive: true);
        MachineDirectory.Delete(machine.SettingsFile);
    }

    public static bool HasRetired(MachineDirectory machine) => Files.Exists(machine.PathOf(RetiredMark));

    /// <summary>Finishes a deletion of the secrets that was interrupted, and then throws.</summary>
    public static void RequireNotRetired(MachineDirectory machine)
    {
        if (!HasRetired(machine)) return;
        DeleteSecrets(machine);
        throw new MachineException(Explanation(machine));
    }

    public void Dispose() => _node.Dispose();

    private static void Mark(MachineDirectory machine)
    {
        MachineDirectory.Write(machine.PathOf(NewMachine.IncompleteMark), "");
        MachineDirectory.Write(machine.PathOf(RetiredMark), "");
    }

    private static bool TryPauseWrites(MachineDirectory machine, Endpoint node)
    {
        using var session = new NodeSession(machine, [node]);
        try
        {
            session.Call("CLIENT", "PAUSE", $"{WritePauseMs}", "WRITE");
            return true;
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            // The node does not serve, and the service stops it next.
            return false;
        }
    }

    private void Run(DutyContext context)
    {
        string[] others = [.. MachinesToAsk().Except([machine.Settings.Address])];
        if (others.Length > 0 && ConfirmsRemoval(others[_questionCount++ % others.Length])) Begin(machine);
    }

    // Its own nodes cannot know of a removal: they have been reset, or the others have forgotten them.
    private IEnumerable<string> MachinesToAsk()
    {
        string self = machine.Settings.Address;
        if (MachineFacts.TryRead(_node.Facts.ReadCopy)?.Goal is { } goal && goal.Find(self) is { } own)
        {
            AddressList.Write(machine.PathOf(MembersFile), goal.Machines.Select(static listed => listed.Name));
            if (own.Stays && Ambient.NowMs < _confirmedUntilMs) return [];
            if (own.Stays && MachineFacts.TryRead(_node.Facts.Read)?.Goal.Find(self) is not null)
            {
                _confirmedUntilMs = Ambient.NowMs + ConfirmationMs;
                // Lost machines can confirm each other. No notice reaches them at a new address, and release 0.6.0 sends none.
                return LastMembers(machine);
            }
        }

        // A machine that has never been in a goal has yet to join.
        return LastMembers(machine) is [_, ..] members ? members.Union(PeerSearch.Named(machine)) : [];
    }

    private bool ConfirmsRemoval(string address)
    {
        using var other = new NodeSession(machine, machine.Settings.NodesAt(address));
        if (MachineFacts.TryRead(other.Facts.Read) is not var (goal, roster, _)) return false;
        (string id, string[] nodeIds) = (_identity.Id, _identity.NodeIds);
        string listedAt = roster.FindMember(id)?.Address ?? machine.Settings.Address;
        if (goal.Find(listedAt) is not null) return false;

        List<NodeView> views = other.Views();
        string[] memberIds = [.. roster.Members.Select(static member => member.Id)];
        string[] removedIds = [id, .. roster.Removed.Select(static removed => removed.Id)];
        return IsOut(listedAt, goal, views) && !views.Exists(view => nodeIds.Contains(view.Id))
            && _identity.Roster.IsContinuedBy(memberIds, removedIds) && IsInSameCluster(machine, address);
    }
}
