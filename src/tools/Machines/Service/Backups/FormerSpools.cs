using System.IO;
using System.Linq;

using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// Finishes the uploads of assignments that have ended. A <see cref="SpoolFolder"/> goes only when its bucket has all of it, or when it is
/// past its age. Until then its newest part gives way to the nodes.
/// This is a duty of its own, so that a slow or dead bucket does not delay the present backup.
/// </summary>
internal sealed class FormerSpools(MachineDirectory machine)
{
    private const int RetryMs = 10_000;

    private volatile Work _work = new([], null);

    public Duty Duty => new("former backups", 1000, Run);

    /// <summary>Names the directories without a writer, and the time before which history is past its age; null if none is.</summary>
    public void Assign(SpoolFolder[] ended, long? horizonUnixMs) => _work = new Work(ended, horizonUnixMs);

    private void Run(DutyContext context)
    {
        Work work = _work;
        foreach (SpoolFolder spool in work.Ended.Where(static it => Files.FolderExists(it.Root)))
        {
            if (spool.IsSpent) spool.Delete(DeletionReason.StoredElsewhere);
            else if (spool.Destination is not null) Finish(spool, work.HorizonUnixMs, context);
            else if (spool.HasRest) PutAside(spool);
        }

        if (work.Ended.Any(static spool => spool.HasRest)) Ambient.SleepUnlessCanceled(RetryMs, context.Stopping);
    }

    private void Finish(SpoolFolder spool, long? horizonUnixMs, DutyContext context)
    {
        HistoryIndex index;
        try
        {
            index = new HistoryFolder(spool.Root).ReadIndex();
        }
        catch (InvalidDataException e)
        {
            context.Log(e.Message);
            PutAside(spool);
            return;
        }

        if (!index.Covering.Any())
        {
            spool.Delete(DeletionReason.Uncommitted);
        }
        else if (spool.TryUpload(new ClusterLog(context.Console, CommandText.Verbs)) is not { } failure)
        {
            context.Log($"The rest of {spool.Root} is uploaded.");
            spool.Delete(DeletionReason.StoredElsewhere);
        }
        else if (index.Covering.Max(static span => span.Last) < horizonUnixMs)
        {
            context.Log($"The rest of {spool.Root} was never uploaded, and is now past its age.");
            spool.Delete(DeletionReason.PastAge);
        }
        else
        {
            if (spool.Failure is null) context.Log($"The rest of {spool.Root} stays until it can be uploaded. {failure}");
            spool.MakeRoom(NodeReserve.SpoolAt(machine, spool.Root), context.Log);
            spool.NoteFailure(failure);
        }
    }

    // Without a destination or an index, only the operator can judge it.
    private void PutAside(SpoolFolder spool)
    {
        string name = Path.GetFileName(spool.Root);
        spool.NoteLogin(null);
        new SetAside(machine).Move(SpoolFolder.ParentOf(machine), [name],
            $"Its directory {name} is a former backup, whose end the bucket may lack. 'hexad restore DIRECTORY' reads it.");
    }

    private sealed record Work(SpoolFolder[] Ended, long? HorizonUnixMs);
}
