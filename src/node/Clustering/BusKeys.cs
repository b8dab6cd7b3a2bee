// How an open connection of the cluster bus changes to a new cluster-bus-secret, without another TLS handshake or a lost packet.
//
//     who has connected                             who has accepted
//     Request, id of its new secret ──────────────▶ is it one of mine? if not, nothing changes
//     right?  ◀──────────────────────────────────── Switch, id
//     Switch, id ─────────────────────────────────▶ right?
//
// A Switch and all packets after it are signed with a key from the new secret and the random numbers of the greeting. So its signature
// proves what a new greeting would. The packets keep counting, so none can be replayed if a secret returns.
using System;
using Hexad.Options;

namespace Hexad.Clustering;

/// <summary>The secrets with which the two directions of a greeted connection are signed.</summary>
internal sealed class BusKeys(NodeOptions options, BusGreeting greeting, string secret, Action<byte[]> send)
{
    private readonly BusSeal _seal = new(greeting.SendingKey(secret), greeting.ReceivingKey(secret));
    private string _sending = secret, _receiving = secret, _requested = secret;

    /// <summary>Whether this node still accepts the secrets of both directions.</summary>
    public bool AreAccepted => greeting.Accepts(_sending) && greeting.Accepts(_receiving);

    /// <summary>Whether both directions have the cluster-bus-secret of this node.</summary>
    public bool AreCurrent => _sending == options.ClusterBusSecret && _receiving == options.ClusterBusSecret;

    /// <inheritdoc cref="BusSeal.Sign"/>
    public ReadOnlySpan<byte> Sign(ReadOnlySpan<byte> packet) => _seal.Sign(packet);

    /// <summary>Asks for the secret with which this node would open the connection now.</summary>
    public void RequestCurrent()
    {
        if (!greeting.IsOutbound || options.ClusterBusSecret is not { Length: > 0 } current || current == _requested) return;
        _requested = current;
        send(RekeyPacket.Write(RekeyStep.Request, BusGreeting.IdOf(current)));
    }

    /// <summary>Checks the code of the next packet, and answers a <see cref="RekeyPacket"/>. False if the connection has to end.</summary>
    public bool TryReceive(ReadOnlySpan<byte> packet, ReadOnlySpan<byte> code)
    {
        RekeyStep step = RekeyPacket.StepOf(packet);
        string? named = step == RekeyStep.None ? null : greeting.FindSecret(RekeyPacket.SecretIdOf(packet));
        if (step == RekeyStep.Switch)
        {
            if (named is null) return false;
            _receiving = named;
            _seal.ReceivingKey = greeting.ReceivingKey(named);
        }

        if (!_seal.IsValid(packet, code)) return false;
        RekeyStep answered = greeting.IsOutbound ? RekeyStep.Switch : RekeyStep.Request;
        if (step == answered && named is not null) SwitchTo(named);
        return true;
    }

    private void SwitchTo(string next)
    {
        _sending = next;
        _seal.SendingKey = greeting.SendingKey(next);
        send(RekeyPacket.Write(RekeyStep.Switch, BusGreeting.IdOf(next)));
    }
}
