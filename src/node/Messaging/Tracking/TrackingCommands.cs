// CLIENT TRACKING and what belongs to it.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Messaging;

public static class TrackingCommands
{
    [Command("CLIENT|TRACKING", arity: -3, Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "6.0.0",
        syntax: "status:(ON | OFF) [REDIRECT client-id:integer] [PREFIX prefix:string++] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]",
        Summary = "Switches client-side caching: the connection is notified when keys change that it may keep copies of.",
        Complexity = "O(1). With prefixes O(N log N) where N is their number.", Traits = Traits.SwitchesTracking)]
    public static void Tracking(ref CommandContext call, Session session, ServingModule serving, KeyTracking tracking)
    {
        long redirection = 0;
        bool broadcasts = false, optsIn = false, optsOut = false, skipsOwn = false;
        var prefixes = new List<byte[]>();
        for (int i = 3; i < call.Count; i++)
        {
            if (call.IsKeyword(i, "REDIRECT"u8) && i + 1 < call.Count)
            {
                if (redirection != 0)
                {
                    call.Reply.Error("ERR A client can only redirect to a single other client"u8);
                    return;
                }

                if (!call.TryLong(++i, out redirection)) return;
                if (serving.Sessions.Find(redirection) is null)
                {
                    call.Reply.Error("ERR The client ID you want redirect to does not exist"u8);
                    return;
                }
            }
            else if (call.IsKeyword(i, "PREFIX"u8) && i + 1 < call.Count) prefixes.Add(call[++i].ToArray());
            else if (call.IsKeyword(i, "BCAST"u8)) broadcasts = true;
            else if (call.IsKeyword(i, "OPTIN"u8)) optsIn = true;
            else if (call.IsKeyword(i, "OPTOUT"u8)) optsOut = true;
            else if (call.IsKeyword(i, "NOLOOP"u8)) skipsOwn = true;
            else
            {
                call.Reply.Error(ErrorReplies.Syntax);
                return;
            }
        }

        if (call.IsKeyword(2, "OFF"u8))
        {
            tracking.Stop(session);
            call.Reply.Ok();
            return;
        }

        TrackingMode mode = broadcasts ? TrackingMode.Broadcast
            : optsIn ? TrackingMode.OptIn : optsOut ? TrackingMode.OptOut : TrackingMode.Reads;
        string? error = !call.IsKeyword(2, "ON"u8) ? "syntax error"
            : prefixes.Count > 0 && !broadcasts ? "PREFIX option requires BCAST mode to be enabled"
            : session.Tracking is { } old && (old.Mode == TrackingMode.Broadcast) != broadcasts ? NoSwitch("BCAST mode on/off")
            : broadcasts && (optsIn || optsOut) ? "OPTIN and OPTOUT are not compatible with BCAST"
            : optsIn && optsOut ? "You can't specify both OPTIN mode and OPTOUT mode"
            : (optsIn && session.Tracking?.Mode == TrackingMode.OptOut) || (optsOut && session.Tracking?.Mode == TrackingMode.OptIn)
                ? NoSwitch("OPTIN/OPTOUT mode")
            : FindOverlap(session.Tracking, prefixes);
        if (error is not null)
        {
            call.Reply.Error(Encoding.Latin1.GetBytes("ERR " + error));
            return;
        }

        TrackedClient client = tracking.Begin(session);
        (client.Mode, client.SkipsOwn, client.Redirection, client.IsRedirectionBroken) = (mode, skipsOwn, redirection, false);
        if (broadcasts && prefixes.Count == 0) prefixes.Add([]);
        foreach (byte[] prefix in prefixes) tracking.AddPrefix(client, prefix);
        call.Reply.Ok();
    }

    [Command("CLIENT|CACHING", arity: 3, Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "6.0.0",
        syntax: "mode:(YES | NO)",
        Summary = "Chooses whether the keys that the next command reads are tracked for this connection.", Complexity = "O(1)")]
    public static void Caching(ref CommandContext call, Session session)
    {
        bool isYes = call.IsKeyword(2, "YES"u8);
        if (session.Tracking is not { Mode: var mode })
            call.Reply.Error(
                "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled"u8);
        else if (!isYes && !call.IsKeyword(2, "NO"u8)) call.Reply.Error(ErrorReplies.Syntax);
        else if (isYes && mode != TrackingMode.OptIn)
            call.Reply.Error("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode."u8);
        else if (!isYes && mode != TrackingMode.OptOut)
            call.Reply.Error("ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode."u8);
        else
        {
            session.Flags |= SessionFlags.ChoseCaching;
            call.Reply.Ok();
        }
    }

    [Command("CLIENT|GETREDIR", arity: 2, Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "6.0.0",
        Summary = "Returns the ID of the client that receives the invalidation messages of this connection.", Complexity = "O(1)")]
    public static void GetRedirection(ref CommandContext call, Session session) =>
        call.Reply.Integer(session.Tracking?.Redirection ?? -1);

    [Command("CLIENT|TRACKINGINFO", arity: 2, Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "6.2.0",
        Summary = "Returns the state of client-side caching for this connection.", Complexity = "O(1)")]
    public static void TrackingInfo(ref CommandContext call, Session session)
    {
        List<string> flags = FlagsOf(session.Tracking);
        call.Reply.Map(3);
        call.Reply.Bulk("flags"u8);
        call.Reply.Set(flags.Count);
        foreach (string flag in flags) call.Reply.Bulk(flag);
        call.Reply.Bulk("redirect"u8);
        call.Reply.Integer(session.Tracking?.Redirection ?? -1);
        call.Reply.Bulk("prefixes"u8);
        call.Reply.Array(session.Tracking?.Prefixes.Count ?? 0);
        if (session.Tracking is not { } client) return;
        List<byte[]> prefixes = [];
        for (QueuePosition place = NameQueues.FirstOf(client.Prefixes); place.Exists; place = NameQueues.NextOf(place))
            prefixes.Add(NameQueues.TextOf(NameQueues.NameOf(place)).ToArray());
        prefixes.Sort(static (a, b) => a.AsSpan().SequenceCompareTo(b));
        foreach (byte[] prefix in prefixes) call.Reply.Bulk(prefix);
    }

    private static List<string> FlagsOf(TrackedClient? client)
    {
        if (client is null) return ["off"];
        List<string> flags = ["on"];
        if (client.Mode == TrackingMode.Broadcast) flags.Add("bcast");
        if (client.Mode == TrackingMode.OptIn) flags.AddRange(client.HasChosen ? ["optin", "caching-yes"] : (string[])["optin"]);
        if (client.Mode == TrackingMode.OptOut) flags.AddRange(client.HasChosen ? ["optout", "caching-no"] : (string[])["optout"]);
        if (client.SkipsOwn) flags.Add("noloop");
        if (client.IsRedirectionBroken) flags.Add("broken_redirect");
        return flags;
    }

    private static string NoSwitch(string what) =>
        $"You can't switch {what} before disabling tracking for this client, and then re-enabling it with a different mode.";

    // In order, a prefix of another comes right before one that begins with it.
    private static string? FindOverlap(TrackedClient? client, List<byte[]> added)
    {
        if (added.Count == 0) return null;
        // The error names the prefix first that comes first in the call. Those of the client are not copied: there may be many.
        var all = new List<Prefix>();
        foreach (byte[] prefix in added) all.Add(new Prefix(prefix, default, all.Count));
        if (client is not null)
            for (QueuePosition place = NameQueues.FirstOf(client.Prefixes); place.Exists; place = NameQueues.NextOf(place))
                all.Add(new Prefix(null, place, int.MaxValue));
        all.Sort(static (a, b) => a.Text.SequenceCompareTo(b.Text));
        for (int i = 1; i < all.Count; i++)
        {
            if (!all[i].Text.StartsWith(all[i - 1].Text)) continue;
            (int first, int second) = all[i].Order < all[i - 1].Order ? (i, i - 1) : (i - 1, i);
            string other = all[second].Order < int.MaxValue ? "another provided" : "an existing";
            return $"Prefix '{Encoding.Latin1.GetString(all[first].Text)}' overlaps with {other} prefix "
                + $"'{Encoding.Latin1.GetString(all[second].Text)}'. Prefixes for a single client must not overlap.";
        }

        return null;
    }

    // A prefix of the call, or one that the client has already.
    private readonly record struct Prefix(byte[]? Added, QueuePosition Place, int Order)
    {
        public ReadOnlySpan<byte> Text => Added is null ? NameQueues.TextOf(NameQueues.NameOf(Place)) : Added;
    }
}
