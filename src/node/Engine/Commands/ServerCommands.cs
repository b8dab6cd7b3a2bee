// Commands about the server as a whole.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Engine;

internal static class ServerCommands
{
    [Command("INFO", arity: -1, Flags.Loading | Flags.Stale, Group.Server, since: "1.0.0",
        syntax: "[section+]",
        Summary = "Returns the state and the statistics of the server, grouped into sections.",
        Complexity = "O(1)", Categories = Acl.Dangerous,
        Tips = "nondeterministic_output request_policy:all_shards response_policy:special",
        History = ["7.0.0|Accepts several `section` arguments."], Traits = Traits.ServesRecovery | Traits.ReportsFigures)]
    internal static void Info(ref CommandContext call, Session session, Node node) =>
        call.Reply.Verbatim(node.Info.Reply(call, session), "txt"u8);

    [Command("TIME", arity: 1, Flags.Loading | Flags.Stale | Flags.Fast, Group.Server, since: "2.6.0",
        Summary = "Returns the time of the server, as a Unix timestamp and microseconds.",
        Complexity = "O(1)", Tips = "nondeterministic_output",
        Traits = Traits.ReportsTime)]
    internal static void Time(ref CommandContext call, Session session, NodeState node)
    {
        long wallUs = node.Now.WallUs;
        call.Reply.Array(2);
        call.Reply.BulkInteger(wallUs / 1_000_000);
        call.Reply.BulkInteger(wallUs % 1_000_000);
    }

    [Command("MONITOR", arity: 1, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Server, since: "1.0.0",
        Summary = "Streams all commands that the server processes to this connection.", Complexity = "O(1)", Traits = Traits.StartsMonitor)]
    internal static void Monitor(ref CommandContext call, Session session, ServingModule serving)
    {
        if (!call.MayBlock)
        {
            call.Reply.Error("ERR MONITOR isn't allowed for DENY BLOCKING client"u8);
            return;
        }

        if ((session.Flags & (SessionFlags.Monitor | SessionFlags.Replica)) != 0) return;
        call.Reply.Ok();
        serving.Monitors.Add(session);
    }

    [Command("SHUTDOWN", arity: -1, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale | Flags.NoMulti | Flags.AllowBusy,
        Group.Server, since: "1.0.0",
        syntax: "[save-selector:(NOSAVE | SAVE)] [NOW^7.0.0] [FORCE^7.0.0] [ABORT^7.0.0] [SAFE^9.0.0] [FAILOVER^9.0.0]",
        Summary = "Saves the dataset, if configured, and stops the server.",
        Complexity = "O(N) when saving, where N is the number of keys.",
        History = ["7.0.0|Added the `NOW`, `FORCE` and `ABORT` options."])]
    internal static void ShutDown(
        ref CommandContext call, Session session, NodeState node, ServingModule serving, Scripts scripts, ClusterModule? cluster,
        Shutdown shutdown)
    {
        var ways = ShutdownModes.Default;
        bool abort = false;
        for (int i = 1; i < call.Count; i++)
        {
            if (call.IsKeyword(i, "NOSAVE"u8)) ways |= ShutdownModes.NoSave;
            else if (call.IsKeyword(i, "SAVE"u8)) ways |= ShutdownModes.Save;
            else if (call.IsKeyword(i, "NOW"u8)) ways |= ShutdownModes.Now;
            else if (call.IsKeyword(i, "FORCE"u8)) ways |= ShutdownModes.Force;
            else if (call.IsKeyword(i, "SAFE"u8)) ways |= ShutdownModes.Safe;
            else if (call.IsKeyword(i, "FAILOVER"u8)) ways |= ShutdownModes.Failover;
            else if (call.IsKeyword(i, "ABORT"u8)) abort = true;
            else
            {
                call.Reply.Error(ErrorReplies.Syntax);
                return;
            }
        }

        if (scripts.Running is not null)
        {
            // Nothing can be saved in the middle of a script, nor handed over.
            if ((ways & ShutdownModes.NoSave) == 0) call.Reply.Error(serving.LongScripts.BusyError);
            else shutdown.AbandonScript();
            return;
        }

        const ShutdownModes Both = ShutdownModes.Save | ShutdownModes.NoSave;
        if ((ways & Both) == Both || (abort && ways != ShutdownModes.Default)) call.Reply.Error(ErrorReplies.Syntax);
        else if ((ways & ShutdownModes.Failover) != 0 && cluster is null)
            call.Reply.Error("ERR SHUTDOWN FAILOVER is only supported in cluster mode."u8);
        else if (!abort)
        {
            node.Host.Log(LogLevel.Warning, "User requested shutdown...");
            shutdown.Begin(session, ways);
        }
        else if (shutdown.Abort()) serving.Dispatcher.ReplyTo(session).Ok();
        else call.Reply.Error("ERR No shutdown in progress."u8);
    }

    [Command("LOLWUT", arity: -1, Flags.ReadOnly | Flags.Fast, Group.Server, since: "5.0.0",
        syntax: "[VERSION version:integer]",
        Summary = "Returns a piece of computer art and the version of the server.", Complexity = "O(1)", Traits = Traits.UsesNoData)]
    internal static void Lolwut(ref CommandContext call, Session session, NodeState node)
    {
        if (call.Count > 1 && call.IsKeyword(1, "VERSION"u8) && (call.Count < 3 || !NumberText.TryInt64(call[2], out _)))
        {
            call.Reply.Error(call.Count < 3 ? ErrorReplies.Syntax : ErrorReplies.NotAnInteger);
            return;
        }

        string versions = $"Redis ver. {node.Options.RedisVersion}, Hexad {Versions.Hexad}\n";
        call.Reply.Verbatim(Encoding.UTF8.GetBytes(LolwutDrawing.Draw(node.SeededRandom) + versions), "txt"u8);
    }
}
