using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// Slots that this voter has promised to a primary that is being elected their owner (<see cref="SlotTransfer"/>). Until it is known how
/// that ended, this node votes for nobody else who wants one of them, neither in an election nor in another transfer.
///
/// A promise ends with the first packet, of the epoch of the request or later, in which the claimant does not say that it is asking: by
/// then it claims the slots itself, or has given up. If the claimant is lost, and has no replica that could take its place, the promise is
/// void.
/// </summary>
internal sealed class Pledges(ClusterState state)
{
    private readonly List<(ClusterNode Claimant, ulong Epoch, SlotSet Slots)> _all = [];

    /// <summary>Promises slots to a primary; what it was promised before is forgotten.</summary>
    public void Add(ClusterNode claimant, ulong epoch, SlotSet slots)
    {
        Release(claimant);
        _all.Add((claimant, epoch, slots));
    }

    /// <summary>Whether a primary was promised slots in this epoch.</summary>
    public bool Has(ClusterNode claimant, ulong epoch) => _all.Exists(pledge => pledge.Claimant == claimant && pledge.Epoch == epoch);

    /// <summary>Ends the promise to a primary.</summary>
    public void Release(ClusterNode claimant) => _all.RemoveAll(pledge => pledge.Claimant == claimant);

    /// <summary>A PING or PONG of a node, after its slots have been read.</summary>
    public void Heard(ClusterNode sender, in BusPacket packet)
    {
        if (_all.Count == 0 || ((packet.Badge?.HexadFlags ?? 0) & HexadFlags.Claiming) != 0) return;
        ulong epoch = packet.CurrentEpoch;
        if (_all.RemoveAll(pledge => pledge.Claimant == sender && pledge.Epoch <= epoch) > 0) state.Save();
    }

    /// <summary>Why nobody but <paramref name="owner"/>, or who takes its place, may get these slots now; null if anybody may.</summary>
    public string? WhyNot(ClusterNode owner, ReadOnlySpan<byte> slots)
    {
        foreach ((ClusterNode claimant, _, SlotSet promised) in _all)
        {
            if (claimant != owner && promised.Overlaps(slots) && !IsGone(claimant))
                return $"some of its slots are promised to {ClusterState.Name(claimant)}";
        }

        return null;
    }

    /// <summary>For nodes.conf.</summary>
    public string Describe()
    {
        var text = new StringBuilder();
        foreach ((ClusterNode claimant, ulong epoch, SlotSet slots) in _all)
            text.Append(CultureInfo.InvariantCulture, $" pledged {claimant.Id}:{epoch}:{slots.Describe(',')}");
        return text.ToString();
    }

    /// <summary>Reads what <see cref="Describe"/> has written.</summary>
    public bool TryLoad(string text)
    {
        string[] parts = text.Split(':');
        if (parts.Length != 3 || !HexId.TryParse(parts[0], out HexId id) || SlotSet.Parse(parts[2], ',') is not { } slots) return false;
        if (!ulong.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out ulong epoch)) return false;
        // Its own request has ended with its last run.
        if (state.Nodes.Find(new NodeId(id)) is { IsMyself: false } claimant) Add(claimant, epoch, slots);
        return true;
    }

    private bool IsGone(ClusterNode claimant)
    {
        if (claimant.IsMyself || !Succession.HasLost(state, claimant)) return false;
        foreach (ClusterNode replica in claimant.ReplicaList)
            if (!replica.IsFailed && !replica.IsSuspected) return false;
        return true;
    }
}
