// What containers ask at the service's port before they have the cluster's secrets:
//
//   PEER nonce                    ─▶  name state attempt authorities remark signature
//   ENROLL proof name address     ─▶  a token for "hexad join"
//   APPLY proof argument ...      ─▶  the exit code and the output of "hexad apply"
//
// The signature shows that the peer has the join key, and vouches for its cluster's authorities. The proof shows the same of the caller.
// It is sent only over TLS that is verified with those authorities, and counts only with them, so nobody in between can get or use it.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Tls;

namespace Hexad.Machines;

/// <summary>What the volume of a container has.</summary>
internal enum VolumeState
{
    /// <summary>No signed answer has come from a container of that name. It may have anything.</summary>
    Unknown,

    /// <summary>The same, since the container has another join key.</summary>
    OtherKey,

    Empty,

    /// <summary>It is asking for its admission, or setting its machine up.</summary>
    Enrolling,

    /// <summary>It has a machine of a cluster.</summary>
    Member,

    /// <summary>It has the data of a machine that was taken out.</summary>
    Retired,
}

/// <summary>The reply to PEER.</summary>
/// <param name="Name">That of the container.</param>
/// <param name="State">What its volume has.</param>
/// <param name="Attempt">Changes whenever an empty container restarts or tries to enroll.</param>
/// <param name="Authorities">Those of a member's cluster; otherwise empty.</param>
/// <param name="Remark">Why it waits, or why its state is unknown.</param>
internal sealed record PeerAnswer(string Name, VolumeState State, string Attempt = "", string Authorities = "", string Remark = "")
{
    // Between the dashes of PEM are labels and line ends, and the much longer certificates.
    private const int MaxLabelLength = 64;

    public string Sentence => State switch
    {
        VolumeState.Unknown => $"{Name} {Remark}.",
        VolumeState.OtherKey => $"{Name} has another join key. If this one is new, run 'hexad rotate join-key' there.",
        VolumeState.Empty => $"{Name} is empty. {Remark}".TrimEnd(),
        VolumeState.Enrolling => $"{Name} is joining a cluster.",
        VolumeState.Retired => $"{Name} has the data of a machine that was taken out. To begin a new cluster, give it an empty volume.",
        _ => $"{Name} is a member.",
    };

    /// <summary>Members of one cluster do, also while its authority is replaced. Both texts are in PEM.</summary>
    public bool SharesAuthorityWith(string authorities) =>
        Authorities.Split("-----").Where(static part => part.Length > MaxLabelLength).Any(authorities.Contains);

    /// <summary>Without a key, the signature is empty.</summary>
    public string[] Encode(JoinKey? key, string nonce)
    {
        string[] words = [Name, Codes.Of(State), Attempt, Authorities, Remark];
        return [.. words, key?.Sign([PeerProtocol.Peer, nonce, .. words]) ?? ""];
    }
}

/// <summary>The caller's side. One thread at a time may call members; any may ask for answers.</summary>
/// <param name="key">The mounted one.</param>
/// <param name="port">That of the services.</param>
internal sealed class PeerProtocol(Func<JoinKey> key, int port)
{
    public const string Peer = "PEER", Enroll = "ENROLL", Apply = "APPLY";

    private const int NonceBytes = 16, TimeoutMs = 2000;

    private readonly ConnectOptions _unverified = new()
    {
        ConnectTimeoutMs = TimeoutMs,
        ReplyTimeoutMs = TimeoutMs,
        Tls = new ClientTls(new TlsContextOptions { VerifiesServer = false }, null),
    };

    // A TLS context is never freed, and a drained container asks for as long as it runs.
    private readonly Dictionary<string, ClientTls> _verified = [];

    public static string ProofOf(JoinKey key, string authorities) => key.Sign("caller", authorities);

    /// <summary>Asks all at once. The answers are in the order of the names.</summary>
    public PeerAnswer[] Ask(string[] names)
    {
        JoinKey present = key();
        return Array.ConvertAll(Array.ConvertAll(names, name => Ambient.Start(() => Ask(name, present))), Ambient.ResultOf);
    }

    /// <summary>Sends a request with the proof to a member. See <see cref="Peers.Send"/> for its exceptions.</summary>
    public string[] Call(PeerAnswer member, string request, params string[] arguments)
    {
        string[] words = [request, ProofOf(key(), member.Authorities), .. arguments];
        var service = new Endpoint(member.Name, port);
        if (_verified.TryGetValue(member.Authorities, out ClientTls? known)) return Peers.Send(service, known, words);
        return Peers.Trusting(member.Authorities, tls =>
        {
            Peers.Send(service, tls, "HELLO");
            return Peers.Send(service, _verified[member.Authorities] = tls, words);
        });
    }

    private PeerAnswer Ask(string name, JoinKey present)
    {
        PeerAnswer Unknown(string remark) => new(name, VolumeState.Unknown, Remark: remark);
        string nonce = Convert.ToHexStringLower(Ambient.RandomBytes(NonceBytes));
        string[] reply;
        try
        {
            using var connection = Connection.Open(new Endpoint(name, port), _unverified);
            reply = [.. connection.Call(Peer, nonce).Elements.Select(static element => element.Text)];
        }
        catch (ConnectionException e)
        {
            return Unknown($"does not answer at port {port} ({e.Message})");
        }

        // A cached address may be that of another container by now.
        if (reply is not [var answering, var code, var attempt, var authorities, var remark, var signature] || answering != name)
            return Unknown("leads to another machine");
        if (!JoinToken.AreSameSecret(signature, present.Sign([Peer, nonce, .. reply[..^1]])))
            return new PeerAnswer(name, VolumeState.OtherKey);
        return new PeerAnswer(name, Codes.Parse<VolumeState>(code) ?? VolumeState.Unknown, attempt, authorities, remark);
    }
}
