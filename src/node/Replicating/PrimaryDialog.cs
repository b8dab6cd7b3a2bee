using System;
using Hexad.Commands;
using Hexad.Options;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Wire.Resp;

namespace Hexad.Replicating;

/// <summary>What a replica sends to its primary: the handshake, and then acknowledgements.</summary>
internal sealed class PrimaryDialog(NodeState node, ServingModule serving, StorageModule storage, ReplicationModule replication)
{
    private readonly CommandEncoder _acknowledgement = new();
    private bool _primaryIsOld;

    /// <summary>The handshake, from <see cref="Begin"/> until <see cref="End"/>.</summary>
    public Handshake? Handshake { get; private set; }

    /// <summary>Whether this node has asked as a member of a durable shard, and is still that member.</summary>
    public bool IsAdmitted { get; set; }

    /// <summary>Starts the handshake on a link that has opened. Unless it <paramref name="canContinue"/>, it asks for a snapshot.</summary>
    public void Begin(Link link, string primaryId, bool canContinue)
    {
        NodeOptions options = node.Options;
        ReplicationHistory history = replication.History;
        int port = options.ReplicaAnnouncePort != 0 ? options.ReplicaAnnouncePort
            : options.TlsReplication && options.TlsPort != 0 ? options.TlsPort : options.Port;
        Handshake = new Handshake(new Introduction(
            options.MasterUser ?? "", options.MasterAuth ?? "", port, options.ReplicaAnnounceIp ?? "",
            canContinue ? history.Id : default, history.Offset + 1, long.MaxValue, primaryId, replication.Failover.Asks)
        {
            Claim = replication.Member.Claim,
            Features = Features.Own.ToString(),
            KeyGroups = options.IsSharded ? node.KeySlots.Groups.Digest : null,
            AsksIdentity = replication.Member.Claim is null,
        });
        Handshake.Begin();
        Send(link, Handshake.TakeOutput());
    }

    /// <summary>Takes replies of the handshake, and sends its next requests.</summary>
    public HandshakeOutcome Receive(Link link, ReadOnlySpan<byte> bytes, out int used)
    {
        Handshake handshake = Handshake!;
        HandshakeOutcome outcome = handshake.Receive(bytes, out used);
        foreach (string remark in handshake.Warnings) node.Host.Log(LogLevel.Notice, remark);
        handshake.Warnings.Clear();
        Send(link, handshake.TakeOutput());
        (IsAdmitted, _primaryIsOld) = (handshake.IsOfMember, handshake.UsesSync);
        if (outcome is HandshakeOutcome.Continues or HandshakeOutcome.SendsSnapshot
            && replication.Software.Introduced(handshake, hasSnapshot: outcome == HandshakeOutcome.SendsSnapshot) is { } warning)
            node.Host.Log(LogLevel.Warning, warning);
        return outcome;
    }

    public void End() => Handshake = null;

    /// <summary>Keeps the link alive while there is nothing to acknowledge.</summary>
    public void KeepAlive(Link link) => Send(link, "\n"u8);

    /// <summary>Sends the replication offset, unless the primary knows only SYNC.</summary>
    public void Acknowledge(Link link)
    {
        if (_primaryIsOld) return;
        _acknowledgement.Clear();
        bool confirms = replication.Member.TryConfirm();
        _acknowledgement.Begin((storage.Aof.IsComplete ? 5 : 3) + (confirms ? 4 : 0));
        _acknowledgement.Add("REPLCONF"u8);
        _acknowledgement.Add("ACK"u8);
        _acknowledgement.Add(replication.Offset.Value);
        if (storage.Aof.IsComplete)
        {
            _acknowledgement.Add("FACK"u8);
            _acknowledgement.Add(storage.Aof.Writer.SyncedOffset.Value);
        }

        if (confirms) replication.Member.AddConfirmation(_acknowledgement);
        Send(link, _acknowledgement.Bytes);
    }

    private void Send(Link link, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty) return;
        link.Output.Write(bytes);
        serving.Commit.Send(link);
    }
}
