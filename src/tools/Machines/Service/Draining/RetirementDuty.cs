using System;
using System.Collections.Generic;
using System.Linq;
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
    private const int ConfirmationMs = 15_000;

    private readonly NodeSession _node = new(machine, machine.Nodes);
    private readonly MachineIdentity _identity = new(machine);
    private long _questionCount, _confirmedUntilMs;

    /// <summary>Deletes the secrets and stops the service. It is a duty of its own, so that no silent machine delays it.</summary>
    public static Duty Ending => new("retirement", 500, static context =>
    {
        if (!Retirement.HasRetired(context.Machine)) return;
        Retirement.DeleteSecrets(context.Machine);
        context.Log(Retirement.Explanation(context.Machine));
        context.StopMachine();
    });

    public Duty Duty => new("list of machines", 1000, Run) { Resources = this };

    public void Dispose() => _node.Dispose();

    private void Run(DutyContext context)
    {
        string[] others = [.. MachinesToAsk().Except([machine.Settings.Address])];
        if (others.Length > 0 && ConfirmsRemoval(others[_questionCount++ % others.Length])) Retirement.Begin(machine);
    }

    // Its own nodes cannot know of a removal: they have been reset, or the others have forgotten them.
    private IEnumerable<string> MachinesToAsk()
    {
        string self = machine.Settings.Address;
        if (MachineFacts.TryRead(_node.Facts.ReadCopy)?.Goal is { } goal && goal.Find(self) is { } own)
        {
            MemberList.Write(machine, goal);
            if (own.Stays && Ambient.NowMs < _confirmedUntilMs) return [];
            if (own.Stays && MachineFacts.TryRead(_node.Facts.Read)?.Goal.Find(self) is not null)
            {
                _confirmedUntilMs = Ambient.NowMs + ConfirmationMs;
                // Lost machines can confirm each other. No notice reaches them at a new address.
                return MemberList.Read(machine);
            }
        }

        // A machine that has never been in a goal has yet to join.
        return MemberList.Read(machine) is [_, ..] members ? members.Union(PeerSearch.Named(machine)) : [];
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
        return Retirement.IsOut(listedAt, goal, views) && !views.Exists(view => nodeIds.Contains(view.Id))
            && _identity.Roster.IsContinuedBy(memberIds, removedIds) && Retirement.IsInSameCluster(machine, address);
    }
}
