using System;
using System.Linq;
using Hexad.Commands;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Replicating;

/// <summary>
/// Sees that no replica gets data that it cannot read (<see cref="ReplicaReach"/>). For an older Hexad, the write is refused. Another
/// server is disconnected, and so is an older Hexad if the write cannot be refused, because it comes from this node's primary.
/// </summary>
internal sealed class ReplicaScreen(NodeState node, ServingModule serving, StorageModule storage, PrimarySide primary)
{
    private Replica[] _limited = [];
    private (Endpoint Address, string Version)? _formerPrimary;

    /// <summary>Whether a replica may not support all commands that are propagated.</summary>
    public bool AnyLimited => _limited.Length > 0;

    /// <summary>Whether a replica has needed the names of rename-command. The stream keeps them, so that it can continue later.</summary>
    public bool UsesConfiguredNames { get; private set; }

    /// <summary>Whether every replica has these features.</summary>
    public bool AllRead(FeatureSet features) => Array.TrueForAll(_limited, replica => features.Without(ReachOf(replica).Features).IsEmpty);

    /// <summary>A snapshot has come from this server. If it becomes a replica after a failover, its version is known.</summary>
    public void NotePrimary(Endpoint? address, string version) => _formerPrimary = address is { } known ? (known, version) : null;

    /// <summary>What a replica can read.</summary>
    public ReplicaReach ReachOf(Replica replica) => new(
        replica, node.Names, node.Options,
        _formerPrimary is var (address, version) && address.Port == replica.Port && address.Address == replica.KnownAddress ? version : "");

    /// <summary>A replica has come or gone.</summary>
    public void Update()
    {
        _limited = [.. primary.Table.All.Where(replica => ReachOf(replica).IsLimited)];
        UsesConfiguredNames |= Array.Exists(_limited, replica => ReachOf(replica).NeedsConfiguredNames);
        // One that is about to be refused holds up no writes.
        serving.Refusals.OlderMembers.SetReplicas(_limited.Where(replica => ReachOf(replica).IsHexad && Unloadable(replica) is null)
            .Select(replica => new OlderMember($"replica {PrimarySide.Name(replica)}", ReachOf(replica).Features)));
    }

    /// <summary>New commands are about to be added to the stream: replicas that do not support them are disconnected first.</summary>
    public void DropWhoDoesNotKnow(ReadOnlySpan<byte> stream)
    {
        foreach (Replica replica in _limited)
        {
            ReplicaReach reach = ReachOf(replica);
            if (reach.FirstUnknown(stream) is not { } unknown) continue;
            primary.Drop(replica, $"Disconnecting replica {PrimarySide.Name(replica)} ({reach.Software}): it does not support {unknown}, "
                + "which it would have to replicate");
        }
    }

    /// <summary>A snapshot is about to begin: replicas that could not load it, or would have other data, are disconnected.</summary>
    public void RefuseWhoCannotLoad()
    {
        foreach (Replica replica in _limited)
        {
            ReplicaReach reach = ReachOf(replica);
            if (Unloadable(replica) is not { } what) continue;
            primary.Drop(replica, $"Refusing replica {PrimarySide.Name(replica)} ({reach.Software}): it does not support {what}, "
                + "which the dataset contains");
        }

        Update();
    }

    private string? Unloadable(Replica replica)
    {
        if (replica.Stage != ReplicaStage.WaitingForSnapshot || replica.Has(ReplicaCapabilities.WithoutData)) return null;
        ReplicaReach reach = ReachOf(replica);
        if (node.Databases.HasExpiringFields && !reach.Form(RdbForm.Lowest).HoldsExpiringFields) return "expiration times of hash fields";
        FeatureSet missing = Features.Of(node.Databases).With(storage.Indexes.Needs).Without(reach.Features);
        if (serving.OpenTransactions is { } open) missing = missing.With(open.Needs.Without(reach.Features));
        return missing.IsEmpty ? null : $"the feature '{missing.First.Name}'";
    }
}
