using System.Collections.Generic;
using System.Linq;
using Hexad.Access;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Durability;

namespace Hexad.SharedFacts;

/// <summary>Keeps clients out of a node that has started with shared settings, until it is sure that it has missed no change.</summary>
internal sealed class StartGate(UserTable users, ClusterModule cluster, CallsModule calls, Amendments amendments, NodeCopy copy)
{
    private readonly HashSet<NodeId> _compared = [], _comparing = [];
    private bool _isAskingOwner;

    public bool IsClosed => users.AreUnconfirmed;

    public void Close()
    {
        users.Doubt();
        cluster.Notice("This node admits clients when it has compared its shared settings with those of the cluster.");
    }

    public void Open()
    {
        if (!IsClosed) return;
        copy.IsDamaged = false;
        users.Confirm();
        cluster.Notice($"This node admits clients, with version {copy.Document.Version} of the cluster's facts.");
    }

    /// <summary>Asks the primary of slot 0 and all nodes at once. Those that do not answer are asked again.</summary>
    public void Upkeep()
    {
        if (!IsClosed) return;
        if (!_isAskingOwner)
        {
            _isAskingOwner = true;
            amendments.Send(new Amendment(), _ => Open(), _ => _isAskingOwner = false);
        }

        foreach (ClusterNode peer in calls.Living().Where(peer => !_compared.Contains(peer.Id) && _comparing.Add(peer.Id)))
            copy.CompareWith(peer, report => Compared(peer, report));
    }

    private void Compared(ClusterNode peer, Report? report)
    {
        _comparing.Remove(peer.Id);
        if (report is null) return;
        // A node that has lost its file cannot vouch for what it had stored.
        if (report.IsComplete) _compared.Add(peer.Id);
        bool isOff = !SettingEntries.AreShared(copy.Document) && (report.IsComplete || report.Origin == FactsOrigin.FirstShard);
        if (isOff || Holders.Of(copy.Document).Admit(_compared, calls.Members().Select(static member => member.Id))) Open();
    }
}
