using System;
using System.Linq;
using Hexad.Backup;
using Hexad.ChangeRules;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>
/// Finds out whether clients have written to a former replica. Pings and expirations move its offset too, and its counters include the
/// writes that it has replicated, so its backlog decides. If that cannot be read, the answer is yes.
/// </summary>
internal static class ClientWrites
{
    private const int WaitMs = 50;

    private static readonly string[] Removals = ["expired_keys", "evicted_keys", "expired_subkeys", "expired_fields"];
    private static readonly string[] Changes = ["rdb_changes_since_last_save", "rdb_last_save_time", "rdb_saves"];

    public static bool SincePromotion(SourceServer source, SourceInfo now) => AreInBacklog(source, now, now.FormerOffset, RemovalsOf(now));

    public static bool Between(SourceServer source, SourceInfo before, SourceInfo now) =>
        Array.Exists(Changes, name => InfoText.Field(before.Text, name) != InfoText.Field(now.Text, name))
        && AreInBacklog(source, now, before.Offset, RemovalsOf(now) - RemovalsOf(before));

    private static long RemovalsOf(SourceInfo server) => Removals.Sum(name => Math.Max(0, InfoText.Number(server.Text, name)));

    private static bool AreInBacklog(SourceServer source, SourceInfo now, long offset, long ownRemovals)
    {
        if (InfoText.Number(now.Text, "repl_backlog_active") != 1) return true;
        if (now.Offset <= offset) return false;
        // PSYNC would start a snapshot.
        if (InfoText.Number(now.Text, "repl_backlog_first_byte_offset") > offset + 1) return true;
        try
        {
            using var link = new ReplicaLink(source, now);
            if (link.Begin(new SourcePosition(now.ReplicationId!, offset, Database: 0)) is not null) return true;
            if (link.Snapshot is not null) return true;
            long removals = 0;
            while (link.Position.Offset < now.Offset)
            {
                if (!link.HasBytes) link.Receive(WaitMs);
                if (link.Failure is not null) return true;
                foreach (SourceCommand write in link.TakeCommands())
                {
                    if (write.Name is not ("DEL" or "UNLINK" or "HDEL")) return true;
                    removals++;
                }
            }

            // More keys may have expired since the look.
            SourceInfo later = now with { Text = source.Call(now.Address, "INFO").Text };
            return removals > ownRemovals + RemovalsOf(later) - RemovalsOf(now);
        }
        catch (ConnectionException)
        {
            return true;
        }
    }
}
