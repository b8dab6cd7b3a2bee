// Keeps a switch from acting after a later command has decided the roles. Its record may be in a region that this command cannot reach.
//
//   the later command   stores a new token in each region ─▶ closes the connections of all switches ─▶ observes, and acts
//   a switch            connects ─▶ reads the tokens of both its regions ─▶ sends one order on that connection
//
// So a switch either sees the new token, or loses its connection. A node gives no further order for a caller that has left.
using System;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The commands and the rule that the verbs and the cluster tool share.</summary>
public static class SwitchFence
{
    /// <summary>The entry with the token of the last switch or promotion.</summary>
    public const string Entry = "region-roles";

    public const string ClientName = "hexad-switch";

    public const int TimeoutMs = 3000;

    private const int TokenBytes = 8;

    public static string NewToken() => Convert.ToHexStringLower(Ambient.RandomBytes(TokenBytes));

    public static string[] RaiseCommand() => ["CLUSTER", "FACTS", "AMEND", "SET", Entry, NewToken()];

    public static string[] CloseCommand() => ["CLIENT", "KILL", "NAME", ClientName];

    /// <summary>Once all shards have stopped, the order that opens them may be under way, and closing a connection is too late.</summary>
    public static bool MayBeOpen(StandbyStatus? standby) => standby is { IsWritable: true } or { State: StandbyState.Stopped };
}
