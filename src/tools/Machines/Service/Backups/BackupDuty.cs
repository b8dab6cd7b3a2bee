// Every machine follows the BackupAssignment:
//
//   it names this machine              run the continuous backup, also while the shared document cannot be read
//   its writer is gone or stuck        see TakeoverDuty
//   the directory lacks its id         write nothing, and report that
//   a shorter age is due               apply it
//   the new backup can be restored     stop the one before it, remove its reader, and leave its files to FormerSpools
//
// A machine that is cut off may write on beside its successor. Each has its own copy in the bucket, and a restore reads both.
using System;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A machine's part in the cluster's own backup.</summary>
/// <param name="machine">The machine.</param>
/// <param name="console">For the thread of the continuous backup.</param>
/// <param name="former">Gets the directories whose writers have ended.</param>
internal sealed class BackupDuty(MachineDirectory machine, ToolConsole console, FormerSpools former) : IDisposable
{
    private const int RestartAfterMs = 10_000;

    private readonly NodeSession _node = new(machine, machine.Nodes);
    private volatile Writer? _writer;
    private volatile BackupAssignment? _followed;

    public Duty Duty => new(DutyKind.Backup.Name, 3000, _ => Run()) { Resources = this };

    /// <summary>Null unless this machine writes. Any thread may ask.</summary>
    public ContinuousBackup? Running => _writer?.Backup;

    /// <summary>This machine has stopped writing for all assignments with a lower number. Any thread may ask.</summary>
    public long FollowedNumber => _followed?.Number ?? 0;

    public void Dispose()
    {
        StopWriter();
        _node.Dispose();
    }

    private void Run()
    {
        ClusterGoal? goal = _node.KnownGoal();
        if (new MachineIdentity(machine).IsMovingIn(Roster.Parse(_node.Known(Roster.Entry)))) return;
        string? text = _node.Known(BackupAssignment.Entry);
        if (BackupAssignment.Parse(text) is { } assignment)
        {
            Follow(assignment, text!);
            return;
        }

        StopWriter();
        former.Assign([], null);
        if (goal is not null && BackupTarget.FirstOf(machine) is { } first)
            _node.Facts.TrySet(BackupAssignment.Entry, null, first.StoredBy(_node.Caller).Encode());
    }

    private void Follow(BackupAssignment known, string text)
    {
        RegisteredReader[] readers = _node.Readers();
        // Neither a backup that stands still nor one wrong clock lets history age.
        long? reachedMs = known.RestorableUntilMs(readers) is { } untilMs ? Math.Min(untilMs, Ambient.UnixMs) : null;
        bool isOwn = known.Machine == machine.Settings.Address;
        BackupAssignment assignment = isOwn ? WithDueAge(WithId(known, readers), reachedMs) : known;
        BackupAssignment? written = TakeoverWatch.ToWrite(machine.Settings.Address, assignment, _writer?.Assignment, readers);
        if (!IsRunning(written)) StopWriter();
        _followed = written ?? assignment;
        string? used = written is null ? null : SpoolFolder.Of(machine, written).Root;
        former.Assign(
            [.. SpoolFolder.AllOf(machine).Where(spool => spool.Precedes(assignment) && spool.Root != used)], reachedMs - known.MaxAgeMs);
        if (written is not null && _writer is null) StartWriter(written, readers);

        if (assignment != known) _node.Facts.TrySet(BackupAssignment.Entry, text, assignment.Encode());
        if (isOwn)
            foreach (RegisteredReader replaced in assignment.ReplacedIn(readers)) _node.Call("CLUSTER", "READERS", "REMOVE", replaced.Id);
        if (_writer is { Backup.HasUploaded: true } writer) SpoolFolder.Of(machine, writer.Assignment).NoteLogin(writer.Login);
        // A standby has no log of changes, so its backup waits for a promotion.
        if (_writer?.Backup.Trouble is { } trouble && !_node.IsStandby()) throw new MachineException(trouble);
    }

    // A new assignment takes the id of its directory. From then on, the directory must have it.
    private BackupAssignment WithId(BackupAssignment own, RegisteredReader[] readers)
    {
        if (!own.IsOn || own.IsBucket) return own;
        var folder = new HistoryFolder(own.Target);
        string? id = own.RequiredId(readers) ?? folder.EnsureId(new ClusterLog(console, CommandText.Verbs).Warn);
        if (folder.LackOf(id) is not { } lack) return own with { HistoryId = id };
        StopWriter();
        throw new MachineException($"{lack} Nothing is written there. Mount its disk, and the backup goes on. "
            + "To go on with the directory as it is, run on that machine: "
            + $"hexad backup {Invocation.Word(own.Target)} {AdvisedFlags.Replace}");
    }

    private static BackupAssignment WithDueAge(BackupAssignment own, long? reachedMs) =>
        own is { IsOn: true, NextAge: { } next } && (reachedMs >= next.FromUnixMs || (!own.IsBucket && BackupDisk.IsFull(own.Target)))
            ? own with { MaxAge = next.Age, NextAge = null } : own;

    private bool IsRunning(BackupAssignment? own) => own is not null && _writer is { Thread.IsCompleted: false } writer
        && writer.Assignment with { NextAge = own.NextAge } == own && writer.Secrets == BackupTarget.SecretsOf(machine);

    private void StartWriter(BackupAssignment own, RegisteredReader[] readers)
    {
        string secrets = BackupTarget.SecretsOf(machine), login = machine.FindSecret(BackupTarget.LoginSecret) ?? "";
        ContinuousBackup backup = BackupFor(own, readers);
        // A login that has changed meanwhile may lead to another server than the one that Prepare examines.
        if (secrets != BackupTarget.SecretsOf(machine)) return;
        if (own.IsBucket) SpoolFolder.Of(machine, own).Prepare(own, login, new ClusterLog(console, CommandText.Verbs));
        var stop = new CancellationTokenSource();
        _writer = new Writer(own, secrets, login, backup, stop, Ambient.Start(() =>
        {
            int exitCode = RunToEnd(backup, stop.Token);
            Ambient.SleepUnlessCanceled(RestartAfterMs, stop.Token);
            return exitCode;
        }));
    }

    // Also after a crash, no thread of this writer may be left when the next one begins.
    private static int RunToEnd(ContinuousBackup backup, CancellationToken stop)
    {
        try
        {
            return backup.Run(stop);
        }
        finally
        {
            backup.AwaitThreads();
        }
    }

    private void StopWriter()
    {
        if (_writer is not { } writer) return;
        _writer = null;
        using CancellationTokenSource stop = writer.Stop;
        stop.Cancel();
        Ambient.ResultOf(writer.Thread);
        try
        {
            if (writer.Backup.HasUploadedAll) SpoolFolder.Of(machine, writer.Assignment).NoteUploaded();
        }
        catch (IOException e)
        {
            console.WriteError($"Cannot note that the bucket has all of the backup, so it will be compared again: {e.Message}\n");
        }
    }

    private ContinuousBackup BackupFor(BackupAssignment own, RegisteredReader[] readers)
    {
        var request = new ClusterRequest { Command = "backup", Credentials = machine.Login, WithSettings = true, MaxAge = own.MaxAge };
        if (own.IsBucket)
        {
            BucketOptions options = BackupTarget.StoredOptions(machine)
                ?? throw new MachineException($"This machine lacks the credentials for the bucket. Run: hexad backup {own.Target}");
            request = request with { Bucket = options with { Address = own.Target } };
        }

        HistoryFolder folder = own.IsBucket ? NodeReserve.SpoolAt(machine, SpoolFolder.Of(machine, own).Root)
            : new(own.Target) { RequiredId = own.HistoryId };
        return new ContinuousBackup(request, new ClusterLog(console, CommandText.Verbs), machine.SoundNode, folder)
        {
            Name = own.ReaderName,
            TheftEndUnixMs = () => TheftRecord.Of(machine)?.EndUnixMs,
            Link = new ChainLink(machine.Settings.Cluster, own.Number),
            Predecessors = [.. readers.Where(BackupAssignment.IsOwn)],
        };
    }

    private sealed record Writer(
        BackupAssignment Assignment, string Secrets, string Login, ContinuousBackup Backup, CancellationTokenSource Stop, Task<int> Thread);
}
