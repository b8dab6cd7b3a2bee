// Every machine follows the BackupAssignment:
//
//   it names this machine              run the continuous backup, also while the shared document cannot be read
//   its writer is gone or stuck        see TakeoverDuty
//   the new backup can be restored     stop the one before it, remove its reader, and delete its local files if the bucket has them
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
internal sealed class BackupDuty(MachineDirectory machine, ToolConsole console) : IDisposable
{
    private const int RestartAfterMs = 10_000;

    // In a directory whose last run has ended with everything in the bucket.
    private const string UploadedMark = "uploaded";

    private readonly NodeSession _node = new(machine, machine.Nodes);
    private Writer? _writer;

    public Duty Duty => new("backup", 3000, Run) { Resources = this };

    /// <summary>Has a directory for each assignment to a bucket, from which that is uploaded.</summary>
    public static string SpoolOf(MachineDirectory machine) => machine.PathOf("backup");

    public void Dispose()
    {
        StopWriter();
        _node.Dispose();
    }

    private void Run(DutyContext context)
    {
        ClusterGoal? goal = _node.KnownGoal();
        // Until the cluster has this machine's new address, the assignment may mean another machine by it.
        if (Roster.Parse(_node.Known(Roster.Entry)).FindMember(new MachineIdentity(machine).Id) is { } own
            && own.Address != machine.Settings.Address) return;
        string? text = _node.Known(BackupAssignment.Entry);
        BackupAssignment? assignment = BackupAssignment.Parse(text);
        RegisteredReader[] readers = assignment is null ? [] : _node.Readers();
        Follow(TakeoverWatch.ToWrite(machine.Settings.Address, assignment, _writer?.Assignment, readers));
        if (assignment is null)
        {
            if (goal is not null && BackupTarget.FirstOf(machine) is { } first)
                _node.Facts.TrySet(BackupAssignment.Entry, null, first.Encode());
            return;
        }

        if (assignment.Machine == machine.Settings.Address)
            foreach (RegisteredReader former in assignment.ReplacedIn(readers)) _node.Call("CLUSTER", "READERS", "REMOVE", former.Id);
        if (assignment.RestorableUntilMs(readers) is not null) ClearSpoolsBefore(assignment.Number);
        // A standby has no log of changes, so its backup waits for a promotion.
        if (_writer?.Backup.Trouble is { } trouble && !_node.IsStandby()) throw new MachineException(trouble);
    }

    private void Follow(BackupAssignment? own)
    {
        string secrets = own is null ? "" : BackupTarget.SecretsOf(machine);
        if (_writer is { Thread.IsCompleted: false } && _writer.Assignment == own && _writer.Secrets == secrets) return;
        StopWriter();
        if (own is null) return;
        ContinuousBackup backup = BackupFor(own);
        if (Files.Exists(MarkOf(own))) MachineDirectory.Delete(MarkOf(own));
        var stop = new CancellationTokenSource();
        _writer = new Writer(own, secrets, backup, stop, Ambient.Start(() =>
        {
            int exitCode = backup.Run(stop.Token);
            backup.AwaitThreads();
            Ambient.SleepUnlessCanceled(RestartAfterMs, stop.Token);
            return exitCode;
        }));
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
            if (writer.Backup.HasUploadedAll) MachineDirectory.Write(MarkOf(writer.Assignment), "");
        }
        catch (IOException e)
        {
            console.WriteError($"Cannot note that the bucket has all of the backup, so its local files will be kept: {e.Message}\n");
        }
    }

    private string MarkOf(BackupAssignment assignment) => Path.Join(SpoolOf(machine), $"{assignment.Number}", UploadedMark);

    private ContinuousBackup BackupFor(BackupAssignment own)
    {
        var request = new ClusterRequest { Command = "backup", Credentials = machine.Login, WithSettings = true, MaxAge = own.MaxAge };
        if (own.IsBucket)
        {
            BucketOptions options = BackupTarget.StoredOptions(machine)
                ?? throw new MachineException($"This machine lacks the login of the bucket. Run: hexad backup {own.Target}");
            request = request with { Bucket = options with { Address = own.Target } };
        }

        HistoryFolder folder = own.IsBucket ? NodeReserve.SpoolAt(machine, Path.Join(SpoolOf(machine), $"{own.Number}")) : new(own.Target);
        return new ContinuousBackup(request, new ClusterLog(console, CommandText.Plain), machine.SoundNode, folder)
        {
            Name = own.ReaderName,
            TheftEndUnixMs = () => TheftRecord.Of(machine)?.EndUnixMs,
            Link = new ChainLink(machine.Settings.Cluster, own.Number),
        };
    }

    private void ClearSpoolsBefore(long number)
    {
        if (!Files.FolderExists(SpoolOf(machine))) return;
        foreach (string old in Files.ListFolders(SpoolOf(machine)).Where(it => InfoFields.NumberIn(Path.GetFileName(it)) < number))
        {
            if (Files.Exists(Path.Join(old, UploadedMark)) || !new HistoryFolder(old).Exists)
            {
                Files.DeleteFolder(old, recursive: true);
                continue;
            }

            string name = Path.GetFileName(old);
            new SetAside(machine).Move(SpoolOf(machine), [name],
                $"Its directory {name} is a former backup, whose end the bucket may lack. 'hexad restore DIRECTORY' reads it.");
        }
    }

    private sealed record Writer(
        BackupAssignment Assignment, string Secrets, ContinuousBackup Backup, CancellationTokenSource Stop, Task<int> Thread);
}
