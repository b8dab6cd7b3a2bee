// The directory from which one assignment is uploaded. Beside the files of the history it has these, so that its rest can follow when
// the assignment has ended, also from another machine:
//
//   backup/7/destination       the bucket, the chain and the number
//            login             the last login that has worked; until then, the first
//            uploaded          its last run has ended with everything in the bucket
//            failure           why the last attempt after its end has failed
//            loss              what it has given up since, for the room of the nodes
//   backup/7-TIME/             one that has made way for another bucket under the same number
//   backup/7-TIME.released/    one that is being deleted
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A directory with history for a bucket.</summary>
internal sealed class SpoolFolder(MachineDirectory machine, string root)
{
    private const string DestinationFile = "destination", LoginFile = "login", UploadedMark = "uploaded", FailureFile = "failure";
    private const string LossFile = "loss", ReleasedSuffix = ".released";

    public string Root => root;

    /// <summary>Null if a writer of release 0.6.0 has left it. It then has the whole history.</summary>
    public (string Target, ChainLink Link)? Destination =>
        Read(DestinationFile)?.Split('\n') is [var target, var chain, var digits] && InfoFields.NumberIn(digits) is { } number
            ? (target, new ChainLink(chain, number)) : null;

    /// <summary>Whether it may have history that the bucket lacks.</summary>
    public bool HasRest => !IsReleased && Read(UploadedMark) is null && new HistoryFolder(root).Exists;

    /// <summary>Whether a marker says that it can go, or it has no other files than its own notes.</summary>
    public bool IsSpent => IsReleased || Read(UploadedMark) is not null
        || Files.List(root).All(static file => Path.GetFileNameWithoutExtension(file) is DestinationFile or LoginFile);

    /// <summary>Null unless the upload of its rest has failed.</summary>
    public string? Failure => Read(FailureFile);

    private bool IsReleased => root.EndsWith(ReleasedSuffix, StringComparison.Ordinal);

    public static string ParentOf(MachineDirectory machine) => machine.PathOf("backup");

    public static SpoolFolder Of(MachineDirectory machine, BackupAssignment assignment) =>
        new(machine, Path.Join(ParentOf(machine), $"{assignment.Number}"));

    public static SpoolFolder[] AllOf(MachineDirectory machine) =>
    [
        .. Files.ListVisible(ParentOf(machine)).Where(static path => char.IsAsciiDigit(Path.GetFileName(path)[0]))
            .Where(Files.FolderExists).Order(StringComparer.Ordinal).Select(path => new SpoolFolder(machine, path)),
    ];

    /// <summary>Those whose upload fails, for <c>status</c> and <c>discard</c>.</summary>
    public static IEnumerable<AsideFolder> Stuck(MachineDirectory machine) =>
        from spool in AllOf(machine)
        let failure = spool.Failure
        where failure is not null && spool.HasRest
        select new AsideFolder(spool.Root, $"They are the end of a former backup, which {spool.Destination?.Target} lacks. "
            + $"The service tries to upload it until it is past its age, and 'hexad restore {Invocation.Word(spool.Root)}' reads it. "
            + $"{failure} {spool.Read(LossFile)}".TrimEnd());

    /// <summary>Whether it belongs to an assignment before this one. Its writer may still run.</summary>
    public bool Precedes(BackupAssignment assignment) =>
        InfoFields.NumberIn(Path.GetFileName(root)) is not { } number || number < assignment.Number;

    /// <summary>The last stamp of its history; null if it has none, or no index that can be read.</summary>
    public long? ReadLastStamp()
    {
        try
        {
            return new HistoryFolder(root).ReadIndex().Covering.Max(static span => (long?)span.Last);
        }
        catch (InvalidDataException)
        {
            // Its writer, or else FormerSpools, reports the damage.
            return null;
        }
    }

    /// <summary>Precedes each run of a writer. History for another bucket or server moves out of its way.</summary>
    public void Prepare(BackupAssignment own, string login, ClusterLog log)
    {
        if (Destination is var (target, _) && (target != own.Target || !LeadsToItsBucket(login, log))) Rename($"{root}-{Ambient.UnixMs}");
        PrivateFiles.CreateFolder(root);
        Write(UploadedMark, null);
        Write(FailureFile, null);
        // The writer reads those changes again, or reports a gap.
        Write(LossFile, null);
        if (Destination is not null) return;
        Write(LoginFile, login);
        Write(DestinationFile, $"{own.Target}\n{machine.Settings.Cluster}\n{own.Number}");
    }

    /// <summary>Takes one with which an upload has succeeded, or null to forget it.</summary>
    public void NoteLogin(string? login) => Write(LoginFile, login);

    public void NoteUploaded() => Write(UploadedMark, "");

    public void NoteFailure(string failure) => Write(FailureFile, failure);

    /// <summary>Gives up its newest history while the reserve of <paramref name="history"/> is exhausted. It has no writer.</summary>
    public void MakeRoom(HistoryFolder history, Action<string> log)
    {
        if (SpoolRest.MakeRoom(history) is not { } stamp) return;
        string loss = $"The nodes needed the disk, so its history after {TimeText.Of(stamp + 1)} was deleted before the upload.";
        log($"{root}: {loss}");
        Write(LossFile, loss);
    }

    /// <summary>Uploads the rest with the machine's login, or else with its own. Returns why that has failed, or null.</summary>
    public string? TryUpload(ClusterLog log)
    {
        string failure = "This machine has no login that leads to its earlier files.";
        foreach (string login in Logins())
        {
            try
            {
                if (!LeadsToItsBucket(login, log)) continue;
                RestWith(login, log).Upload(Destination!.Value.Link);
                return null;
            }
            catch (Exception e) when (e is IOException or InvalidDataException)
            {
                failure = e.Message;
            }
        }

        return failure;
    }

    /// <summary>Reads with the first login that reaches its copy, and else with the given one. Returns the exit code.</summary>
    public int Read(BucketOptions given, ClusterLog log, Func<string, BackupFiles, int> command)
    {
        BucketOptions options = given with { Address = Destination!.Value.Target };
        if (Logins().FirstOrDefault(login => Reads(login, log)) is { } found)
            options = BackupTarget.OptionsOf(found) with { Address = options.Address, KeyFile = options.KeyFile };
        return new SpoolRest(root, options, log).Read(command);
    }

    /// <summary>Deletes it. The new name is the marker, so that half of it is never taken for history after a crash.</summary>
    public void Delete(DeletionReason reason)
    {
        string released = IsReleased ? root : $"{root}-{Ambient.UnixMs}{ReleasedSuffix}";
        if (!IsReleased) Rename(released);
        Deletion.Delete(new Proof(Ownership.Marker, reason), released);
    }

    private IEnumerable<string> Logins() =>
        new[] { machine.FindSecret(BackupTarget.LoginSecret), Read(LoginFile) }.OfType<string>().Distinct();

    // Two servers may have buckets of the same name, and one server may have two names.
    private bool LeadsToItsBucket(string login, ClusterLog log) => Read(LoginFile) is not { } own
        || BucketServer.Of(own) == BucketServer.Of(login) || RestWith(login, log).FindsCopy();

    private bool Reads(string login, ClusterLog log)
    {
        try
        {
            return RestWith(login, log).FindsCopy();
        }
        catch (IOException)
        {
            // If no login works, the restore prints the reason.
            return false;
        }
    }

    private SpoolRest RestWith(string login, ClusterLog log) => new(root,
        BackupTarget.OptionsOf(login) with { Address = Destination?.Target, KeyFile = BackupTarget.StoredOptions(machine)?.KeyFile }, log);

    private void Rename(string path)
    {
        Files.MoveFolder(root, path);
        Files.SyncFolder(ParentOf(machine));
    }

    private string? Read(string name) => Path.Join(root, name) is var file && Files.Exists(file) ? Files.ReadAllText(file) : null;

    private void Write(string name, string? text)
    {
        if (Read(name) == text) return;
        if (text is null) MachineDirectory.Delete(Path.Join(root, name));
        else MachineDirectory.Write(Path.Join(root, name), text);
    }
}
