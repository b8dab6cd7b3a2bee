using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Threading.Tasks;

using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// Answers commands that ask the machine of the backup. Work can take hours, so a command repeats its request under a name of its choice,
/// and gets an empty reply until the result is there. After a restart or a takeover, the same request begins the work again.
/// </summary>
/// <param name="machine">The machine.</param>
/// <param name="writer">Returns the backup that runs here, or null.</param>
internal sealed class BackupRequests(MachineDirectory machine, Func<ContinuousBackup?> writer)
{
    /// <summary>With a name. The result is the time of a new snapshot.</summary>
    public const string Snapshot = "BACKUP-SNAPSHOT";

    /// <summary>With a name. The result is 0, the keys and the time of a rehearsal, or 1 and its error; then its output.</summary>
    public const string Check = "BACKUP-CHECK";

    /// <summary>
    /// With a number of milliseconds. The reply has each directory whose bucket may lack history that is older, and after each the failure
    /// of its upload, or an empty text.
    /// </summary>
    public const string Backlog = "BACKUP-BACKLOG";

    /// <summary>The reply is <see cref="BackupDuty.FollowedNumber"/>.</summary>
    public const string Followed = "BACKUP-FOLLOWED";

    private const int AbandonedAfterMs = 10_000;

    private readonly ToolLock _lock = new();
    private (string Name, Task<string[]> Result)? _check;
    private long _checkAskedAtMs;

    public Func<long> FollowedNumber { get; init; } = static () => 0;

    public string[] AnswerSnapshot(string name)
    {
        ContinuousBackup backup = writer() ?? throw new MachineException("The backup does not run. See 'hexad status'.");
        try
        {
            if (backup.PollSnapshot(name) is { } unixMs) return [$"{unixMs}"];
            return backup.Trouble is { } trouble ? throw new MachineException(trouble) : [];
        }
        catch (InvalidDataException e)
        {
            throw new MachineException(e.Message);
        }
    }

    /// <summary>One rehearsal runs at a time, since each takes memory beside the nodes.</summary>
    public string[] AnswerCheck(string name)
    {
        using (_lock.Enter())
        {
            if (_check is var (other, work) && other != name)
            {
                if (!work.IsCompleted || Ambient.NowMs - _checkAskedAtMs < AbandonedAfterMs) return [];
                _check = null;
            }

            _checkAskedAtMs = Ambient.NowMs;
            (_, Task<string[]> result) = _check ??= (name, Ambient.Start(Rehearse));
            if (!result.IsCompleted) return [];
            _check = null;
            return Ambient.ResultOf(result);
        }
    }

    public string[] AnswerBacklog(long agoMs)
    {
        ContinuousBackup? backup = writer();
        List<string> reply = [];
        foreach (SpoolFolder spool in SpoolFolder.AllOf(machine).Where(static it => it.HasRest && it.ReadLastStamp() is not null))
        {
            if (backup?.Root != spool.Root) reply.AddRange([spool.Root, spool.Failure ?? ""]);
            else if (backup.UploadCurrentAtMs < Ambient.NowMs - agoMs) reply.AddRange([spool.Root, backup.Trouble ?? ""]);
        }

        return [.. reply];
    }

    private string[] Rehearse()
    {
        using var output = new MemoryStream();
        var console = new ToolConsole(Stream.Null, output, output);
        using var node = NodeSession.ForVerb(machine, machine.Nodes);
        try
        {
            BackupAssignment own = OwnBackup.Require(node);
            var log = new ClusterLog(console, CommandText.Verbs);
            RestoreRehearsal rehearsal = OwnBackup.RehearsalOf(own, node, log);
            string[] result = rehearsal.Check(own.Target, OwnBackup.AccessTo(own, machine, log.Commands)) is not { } error
                ? ["0", $"{rehearsal.Restored.KeyCount}", $"{rehearsal.Restored.UnixMs}"] : ["1", error.Line];
            console.Flush();
            return [.. result, Encoding.UTF8.GetString(output.ToArray())];
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return ["1", e.Message];
        }
    }
}
