using System;
using System.Security.Cryptography;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Calls;

/// <summary>CLUSTER CALLS, with which a node opens its connection for calls.</summary>
public static class CallsCommand
{
    /// <summary>The token, which the caller has announced on the bus, takes the place of a password.</summary>
    [Command("CLUSTER|CALLS", arity: 5, Flags.NoAuth | Flags.Loading | Flags.Stale | Flags.NoScript | Flags.NoMulti | Flags.AllowBusy,
        Group.Cluster, since: "8.4.0", syntax: "caller-id target-id token",
        Summary = "Opens the connection on which another node of the cluster runs calls. For internal use.", Complexity = "O(1)")]
    public static void Calls(ref CommandContext call, Session session, ServingModule serving, CallsModule? calls)
    {
        serving.Dispatcher.Hide(4);
        if (calls is null)
        {
            call.Reply.Error(ErrorReplies.ClusterDisabled);
        }
        else if (session is not { IsClient: true, IsGuest: false, Link: { Output.Written: 0 } link })
        {
            call.Reply.Error("ERR CLUSTER CALLS must be the first command of a connection"u8);
        }
        else if (!NodeId.TryParse(call[2], out NodeId from) || calls.Find(from) is not { IsMyself: false, CallToken: { } token } peer
            || !IsProof(call[4], token, serving.State.Options))
        {
            call.Reply.Error("TRYAGAIN No node has announced this token on the cluster bus"u8);
        }
        else if (!NodeId.TryParse(call[3], out NodeId to) || to != calls.Myself.Id)
        {
            call.Reply.Error("ERR Another node has this address now"u8);
        }
        else
        {
            call.Reply.Ok();
            serving.State.Statistics.CountNodeCommand();
            serving.Sessions.Remove(session);
            calls.Accept(peer, link);
        }
    }

    /// <summary>The bus may be signed and not encrypted. Reading a token there is then of no use without the secret.</summary>
    internal static string ProofOf(string token, string? secret) => secret is null or "" or "none" ? token
        : Convert.ToHexStringLower(Hmac.Of(LosslessUtf8.GetBytes(secret), Encoding.Latin1.GetBytes("calls" + token)));

    private static bool IsProof(ReadOnlySpan<byte> given, string token, NodeOptions options) =>
        Matches(given, ProofOf(token, options.ClusterBusSecret))
        || (options.ClusterBusAcceptedSecret is { Length: > 0 } accepted && Matches(given, ProofOf(token, accepted)));

    private static bool Matches(ReadOnlySpan<byte> given, string proof) =>
        CryptographicOperations.FixedTimeEquals(given, Encoding.Latin1.GetBytes(proof));
}
