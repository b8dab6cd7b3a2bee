using System;
using System.Text;
using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.Storage;

/// <summary>SAVE and its family.</summary>
public static class PersistenceCommands
{
    [Command("SAVE", arity: 1, Flags.Admin | Flags.NoScript | Flags.NoAsyncLoading | Flags.NoMulti, Group.Server, since: "1.0.0",
        Summary = "Saves a snapshot of the dataset to disk and replies when it is complete.",
        Complexity = "O(N) where N is the number of keys in all databases.", Traits = Traits.SavesData)]
    public static void Save(ref CommandContext call, Session session, StorageModule storage)
    {
        // Others are served meanwhile; the data of this point in time is saved all the same.
        PersistenceModule persistence = storage.Persistence;
        if (persistence.WaitsForMigrate)
        {
            persistence.SaveAfterMigrate(fault => Answer(session, fault));
        }
        else if (persistence.IsSnapshotting || !persistence.BeginSave(fault => Answer(session, fault)))
        {
            call.Reply.Error("ERR Background save already in progress");
            return;
        }

        session.Wait();
    }

    [Command("BGSAVE", arity: -1, Flags.Admin | Flags.NoScript | Flags.NoAsyncLoading, Group.Server, since: "1.0.0",
        syntax: "[operation:(SCHEDULE^3.2.2 | CANCEL^8.1.0)]",
        Summary = "Starts to save a snapshot of the dataset to disk in the background, or cancels that.", Complexity = "O(1)",
        History = ["3.2.2|Added the `SCHEDULE` option."], Traits = Traits.SavesData)]
    public static void BackgroundSave(ref CommandContext call, Session session, StorageModule storage)
    {
        PersistenceModule persistence = storage.Persistence;
        bool schedule = call.Count == 2 && Ascii.EqualsIgnoreCase(call[1], "SCHEDULE");
        if (call.Count == 2 && call.IsKeyword(1, "CANCEL"u8))
        {
            Cancel(call, persistence);
        }
        else if (call.Count > 2 || (call.Count == 2 && !schedule))
        {
            call.Reply.Error(ErrorReplies.Syntax);
        }
        else if (persistence.IsSaving && !schedule)
        {
            call.Reply.Error("ERR Background save already in progress");
        }
        else if (IsInTransaction(session) || persistence.WaitsForMigrate)
        {
            persistence.ScheduleSave();
            call.Reply.Simple("Background saving scheduled"u8);
        }
        else if (persistence.IsSnapshotting || persistence.IsSaving || persistence.IsLoading)
        {
            if (schedule)
            {
                persistence.ScheduleSave();
                call.Reply.Simple("Background saving scheduled"u8);
            }
            else
            {
                call.Reply.Error("ERR Background save already in progress");
            }
        }
        else if (persistence.BeginSave())
        {
            call.Reply.Simple("Background saving started"u8);
        }
        else
        {
            call.Reply.Error(
                "ERR A snapshot of a slot is in progress: can't BGSAVE right now. " +
                "Use BGSAVE SCHEDULE in order to schedule a BGSAVE whenever possible.");
        }
    }

    [Command("BGREWRITEAOF", arity: 1, Flags.Admin | Flags.NoScript | Flags.NoAsyncLoading, Group.Server, since: "1.0.0",
        Summary = "Rewrites the append-only file in the background, so that it is as short as the data allows.", Complexity = "O(1)",
        Traits = Traits.SavesData)]
    public static void RewriteAof(ref CommandContext call, Session session, StorageModule storage)
    {
        if (storage.Aof.IsRewriting)
        {
            call.Reply.Error("ERR Background append only file rewriting already in progress"u8);
            return;
        }

        storage.Aof.AcceptFailedCommandsAfterRewrite();
        if (storage.Aof.Rewrite(atOnce: !IsInTransaction(session))) call.Reply.Simple("Background append only file rewriting started"u8);
        else call.Reply.Simple("Background append only file rewriting scheduled"u8);
    }

    [Command("LASTSAVE", arity: 1, Flags.Loading | Flags.Stale | Flags.Fast, Group.Server, since: "1.0.0",
        Categories = Acl.Admin | Acl.Dangerous, Tips = "nondeterministic_output",
        Summary = "Returns the time of the last successful save, as a Unix timestamp in seconds.", Complexity = "O(1)",
        Traits = Traits.ReportsSave)]
    public static void LastSave(ref CommandContext call, Session session, StorageModule storage) =>
        call.Reply.Integer(storage.Persistence.LastSave.Value / 1000);

    private static void Cancel(in CommandContext call, PersistenceModule persistence)
    {
        if (persistence.CancelSave(out bool wasScheduled)) call.Reply.Simple("Background saving cancelled"u8);
        else if (wasScheduled) call.Reply.Simple("Scheduled background saving cancelled"u8);
        else call.Reply.Error("ERR Background saving is currently not in progress or scheduled"u8);
    }

    // A snapshot in the middle of a transaction would hold changes that are propagated only after it, so they would be applied twice.
    private static bool IsInTransaction(Session session) => (session.Flags & SessionFlags.Multi) != 0;

    private static void Answer(Session session, string? fault) =>
        session.EndWait(reply =>
        {
            if (fault is null) reply.Ok();
            else reply.Error("ERR " + fault);
        });
}
