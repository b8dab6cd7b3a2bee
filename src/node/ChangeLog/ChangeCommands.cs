using System.Text;
using Hexad.Access;
using Hexad.ChangeRules;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.ChangeLog;

/// <summary>The commands that switch the log of changes, and read it.</summary>
public static class ChangeCommands
{
    internal const string NoPermission = "NOPERM The stream of changes needs the permission to read all keys of all databases";
    internal const string NoStream = "ERR There is no stream of changes";

    private const Flags Usual = Flags.Admin | Flags.Stale | Flags.NoScript | Flags.NoMulti;
    private const string IsOff = "the log of changes is off";

    [Command("CLUSTER|CHANGES", arity: -3, Usual, Group.Cluster, since: "8.4.0",
        syntax: "action:(ON on:{era:integer max-age-ms:integer max-bytes:integer} | OFF | PURGE unix-time-ms:integer)",
        Summary = "Switches the change log on or off for this shard, or deletes its history before a time.", Complexity = "O(1)")]
    public static void Switch(
        ref CommandContext call, Session session, ServingModule serving, ClusterModule? cluster, ChangesModule? changes)
    {
        if (!ClusterCommands.IsReady(ref call, cluster, out _)) return;
        string? reason;
        if (call.Count == 3 && call.IsKeyword(2, "OFF"u8))
        {
            reason = changes!.SwitchOff();
        }
        else if (call.Count == 6 && call.IsKeyword(2, "ON"u8))
        {
            if (!TryNumber(ref call, 3, out long era) || !TryNumber(ref call, 4, out long ageMs) || !TryNumber(ref call, 5, out long bytes))
                return;
            reason = changes!.SwitchOn(era, ageMs, bytes);
        }
        else if (call.Count == 4 && call.IsKeyword(2, "PURGE"u8))
        {
            if (!TryNumber(ref call, 3, out long before)) return;
            reason = changes!.IsOn ? changes.Configure(changes.Settings with { Purged = before - 1 }) : IsOff;
        }
        else
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return;
        }

        if (reason is not null)
        {
            call.Reply.Error($"ERR The log of changes stays as it is: {reason}");
            return;
        }

        serving.Commit.Gate.ReadsEverything(session);
        call.Reply.Ok();
    }

    // XREAD and XRANGE run as this command if they name the stream. So its permission is theirs, and no slot routes them.
    [Command("XCHANGES", arity: -4, Usual, Group.Server, since: "8.4.0",
        syntax: "call:(read:{[COUNT count:integer] [BLOCK milliseconds:integer] STREAMS stream:{name id}} " +
            "| LINK link:{version:integer request+} " +
            "| STORED stored:{backup-id stream position restorable-until-ms:integer uploaded-at-ms:integer [NOSETTINGS]})",
        Tips = "nondeterministic_output",
        Summary = "Returns the changes of all shards after a position, as XREAD does for the stream of changes.",
        Complexity = "O(N+M) where N is the number of changes that are returned, and M that of the shards.")]
    public static void Read(ref CommandContext call, Session session, NodeState node, ChangesModule? changes)
    {
        bool isRange = node.Names.Find(call.Arguments) == node.Commands["xrange"u8];
        bool isLink = call.IsKeyword(0, "XCHANGES"u8) && call.IsKeyword(1, "LINK"u8);
        bool isReport = call.IsKeyword(0, "XCHANGES"u8) && call.IsKeyword(1, "STORED"u8);
        if (changes is null || (changes.Served.Era == 0 && !isLink))
            call.Reply.Error($"{NoStream}: {IsOff}");
        else if (!MayRead(session, node)) call.Reply.Error(NoPermission);
        else if (isReport) NoteStored(ref call, session, node, changes);
        else if (!call.MayBlock) call.Reply.Error("ERR The stream of changes cannot be read by a call that must not wait"u8);
        else if (isLink) changes.Links.Begin(ref call, session);
        else if (StreamCall.Parse(call.Arguments, isRange, node.Options.IsSharded, out string error) is not { } wanted)
            call.Reply.Error(error);
        else if (!changes.Reads.TryBegin(session, wanted))
            call.Reply.Error($"TRYAGAIN This node has {ChangeReads.MaxCount} readers of the stream of changes already");
        else if (wanted is { IsRange: false, Beginning: Beginning.AfterPosition } && wanted.Era == changes.Served.Era)
            changes.Readers.Note(session, ReaderKind.Plain, wanted.Slots, wanted.After);
    }

    /// <summary>Whether a client may read the stream of changes, by the rights that its user has now.</summary>
    internal static bool MayRead(Session session, NodeState node)
    {
        if (session.User is not User { IsUnrestricted: false } user) return true;
        CommandRow row = node.Commands["xchanges"u8];
        foreach (Selector selector in user.Rights.Selectors)
            if (selector is { AllowsReadingAllKeys: true, AllowsAllDatabases: true } && selector.Allows(row, default)) return true;
        return false;
    }

    private static void NoteStored(ref CommandContext call, Session session, NodeState node, ChangesModule changes)
    {
        bool lacksSettings = call.Count == 8 && call.IsKeyword(7, "NOSETTINGS"u8);
        if ((call.Count != 7 && !lacksSettings) || Encoding.Latin1.GetString(call[3]).Split(':') is not [_, var number, ..]
            || !long.TryParse(number, out long era) || era <= 0
            || ChangePosition.Parse(Encoding.Latin1.GetString(call[4])) is not { Stamp: <= ChangesModule.MaxStamp } position)
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return;
        }

        if (!call.TryLong(5, out long restorableMs) || !call.TryLong(6, out long uploadedMs)) return;
        var report = new Registration(ReaderKind.Backup, Encoding.Latin1.GetString(call[2]), Readers.NameOf(session), era,
            Registration.AllSlots.WithGeneration(long.Max(1, position.WholeStamp)), node.Now.Wall.Value)
        {
            RestorableUntilMs = long.Clamp(restorableMs, 0, ChangesModule.MaxStamp),
            UploadedAtMs = long.Clamp(uploadedMs, 0, ChangesModule.MaxStamp),
            LacksSettings = lacksSettings,
        };
        if (!Registration.IsId(report.Id)) call.Reply.Error($"ERR An id has 1 to {Registration.MaxIdLength} letters, digits or ._:-");
        else if (changes.Readers.Registry.TryNote(report)) call.Reply.Ok();
        else call.Reply.Error("ERR Too many backups and standbys are registered. See INFO facts and CLUSTER READERS REMOVE"u8);
    }

    private static bool TryNumber(ref CommandContext call, int index, out long number)
    {
        if (!call.TryLong(index, out number)) return false;
        if (number is > 0 and <= ChangesModule.MaxStamp) return true;
        call.Reply.Error($"ERR value is out of range, must be between 1 and {ChangesModule.MaxStamp}");
        return false;
    }
}
