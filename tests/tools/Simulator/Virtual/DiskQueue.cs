using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Simulator.Virtual;

/// <summary>
/// The work that one process has handed to its host: a queue for each lane, one piece of each under way. A piece is
/// done in the steps that a real host takes (a Replace: write beside, sync, rename, sync the folder), each at its own
/// later time, so that a crash can come between any two, and within a write at any byte.
/// </summary>
internal sealed class DiskQueue(World world, Process process) : IScheduled
{
    private static readonly int Workers = Enum.GetValues<Worker>().Length;
    private const long PausedRetryUs = 20_000;
    private readonly Queue<Work>[] _waiting = [.. Enumerable.Range(0, Workers).Select(_ => new Queue<Work>())];
    private const int SlowPieces = 40, SlowPieceUs = 8_000;
    private readonly Work?[] _current = new Work?[Workers];
    private readonly int[] _step = new int[Workers];
    private readonly int[] _generation = new int[Workers];
    private readonly int[] _lengthAtStart = new int[Workers];
    private readonly HashSet<string> _settled = [];
    private readonly HashSet<DiskFile> _padded = [];
    private bool _dead;

    public bool IsIdle
    {
        get
        {
            for (int i = 0; i < Workers; i++)
                if (_current[i] is not null) return false;
            return true;
        }
    }

    private Disk Disk => process.Machine.Disk;

    public void Add(Work work)
    {
        _waiting[(int)work.Worker].Enqueue(work);
        if (_current[(int)work.Worker] is null) Next((int)work.Worker);
    }

    /// <summary>The process was killed: what was half done stays half done, but in the kernel's memory.</summary>
    public void ProcessKilled()
    {
        _dead = true;
        for (int i = 0; i < Workers; i++)
            if (_current[i] is FileWork work) Tear(work, _step[i]);
    }

    public void PowerFailure() => ProcessKilled();

    public void Fire(int kind, long argument)
    {
        if (_dead || argument != _generation[kind]) return;
        Work work = _current[kind]!;
        if (process.State == ProcessState.Paused || (work is FileWork stalled && Disk.Has(Ailment.Stalled, process.Absolute(stalled.Path))))
        {
            world.At(world.NowUs + PausedRetryUs, this, kind, argument);
            return;
        }

        bool done = work is not FileWork file || file.Chain?.Refuses(file) == true || Step(file, _step[kind]++);
        if (!done)
        {
            Schedule(kind);
            return;
        }

        (work as Computation)?.Run();
        if (work is FileWork finished)
        {
            finished.Chain?.NoteResult(finished);
            process.Occupant.Finished(finished);
        }

        _current[kind] = null;
        Next(kind);
        process.WorkFinished(work);
        if (IsIdle) process.DiskIsIdle();
    }

    private void Next(int lane)
    {
        if (!_waiting[lane].TryDequeue(out _current[lane])) return;
        _step[lane] = 0;
        if (_current[lane] is FileWork work) _lengthAtStart[lane] = Disk.Find(process.Absolute(work.Path))?.End ?? 0;
        Schedule(lane);
    }

    private void Schedule(int lane)
    {
        long us = _current[lane] is FileWork file
            ? Disk.Duration(IsSync(file.Verb, _step[lane]), file.Bytes.Length) + (IsSlowRead(file) ? SlowPieceUs : 0)
            : 20 + world.ChanceOfDisks.Below(3_000);
        world.At(world.NowUs + us, this, lane, ++_generation[lane]);
    }

    // Readers of changes would never catch up if all their reads were slow.
    private bool IsSlowRead(FileWork work) => Disk.LoadsSlowly && work.Verb == FileVerb.Read
        && (work.Worker != Worker.Changes || work.Offset % 4 == 1)
        && (work.Path.EndsWith(".rdb", StringComparison.Ordinal) || work.Path.EndsWith(".aof", StringComparison.Ordinal));

    private static bool IsSync(FileVerb verb, int step) => verb switch
    {
        FileVerb.Replace => step is 1 or 3,
        FileVerb.Sync => true,
        FileVerb.Rename or FileVerb.Truncate => step == 1,
        _ => false,
    };

    /// <summary>Does the next step of a file operation; true when it was the last or failed.</summary>
    private bool Step(FileWork work, int step)
    {
        string path = process.Absolute(work.Path);
        switch (work.Verb)
        {
            case FileVerb.Replace: return Replace(work, path, step);
            case FileVerb.Append: return Append(work, path);
            case FileVerb.Reserve: return Reserve(work, path);
            case FileVerb.Truncate when step == 0: return Cut(work, Disk.Find(path) ?? Disk.Make(path), 0) && !work.SyncsName;
            case FileVerb.Truncate:
                Disk.SyncFolder(path);
                return true;
            case FileVerb.CutTo: return Disk.Find(path) is { } file ? Cut(work, file, (int)work.Offset) : Fail(work, FileFault.NotFound);
            case FileVerb.CutZeros: return CutZeros(work, path);
            case FileVerb.Sync: return Sync(work, path);
            case FileVerb.Rename: return Rename(work, path, step);
            case FileVerb.Delete:
                Disk.Delete(path);
                return true;
            case FileVerb.Read: return Read(work, path);
            case FileVerb.Lock: return Lock(work, path);
            case FileVerb.Unlock:
                Disk.Unlock(path, process);
                return true;
            case FileVerb.List:
                work.Names = Disk.List(path);
                return Disk.HasFolder(path) || Fail(work, FileFault.NotFound);
            case FileVerb.Close: return true;
            case FileVerb.FreeSpace:
                work.Size = Math.Max(0, Disk.CapacityBytes - Disk.UsedBytes);
                return true;
            case FileVerb.MakeFolder:
                Disk.MakeFolder(path);
                return true;
            default:
                Invariant.Unreachable("a file operation of no kind");
                return true;
        }
    }

    private string Beside(FileWork work) =>
        work.OtherPath.Length > 0 ? process.Absolute(work.OtherPath) : process.Absolute(work.Path) + ".tmp";

    private bool Replace(FileWork work, string path, int step)
    {
        string beside = Beside(work);
        bool hasSpare = work.OtherPath.Length > 0;
        switch (step)
        {
            case 0:
                // The spare may still be the target on the platter: see the real host.
                if (hasSpare && !_settled.Remove(path))
                {
                    if (Disk.SyncFails(path)) return Fail(work, FileFault.Other);
                    Disk.SyncFolder(path);
                }

                if (Disk.Overwrite(beside, Disk.Find(beside) ?? Disk.Make(beside), work.Bytes.Span)) return false;
                if (!hasSpare) Disk.Delete(beside);
                return Fail(work, FileFault.NoSpace);
            case 1:
                if (!Disk.SyncFails(path))
                {
                    Disk.Find(beside)!.Sync();
                    return false;
                }

                if (!hasSpare) Disk.Delete(beside);
                return Fail(work, FileFault.Other);
            case 2:
                if (path.EndsWith(".manifest", StringComparison.Ordinal)) CheckManifest(path, work.Bytes.Span);
                if (hasSpare && Disk.Find(path) is not null) Disk.Exchange(beside, path);
                else Disk.Rename(beside, path);
                return false;
            default:
                if (Disk.SyncFails(path)) return Fail(work, FileFault.Other);
                Disk.SyncFolder(path);
                if (path.EndsWith("/nodes.conf", StringComparison.Ordinal)) Disk.Replaced(path);
                if (hasSpare) _settled.Add(path);
                work.Size = work.Bytes.Length;
                return true;
        }
    }

    // The new manifest may reach the disk before any other change of its directory. Few power failures hit that moment.
    private void CheckManifest(string path, ReadOnlySpan<byte> text)
    {
        string folder = path[..(path.LastIndexOf('/') + 1)];
        foreach (string line in System.Text.Encoding.Latin1.GetString(text).Split('\n'))
            if (line.Split(' ') is ["file", string name, .., "type", "i"]) Invariant.That(!Disk.MayLoseName(folder + name));
    }

    private bool Append(FileWork work, string path)
    {
        DiskFile file = Disk.Find(path) ?? Disk.Make(path);
        if (file.IsSpoiled) return Fail(work, FileFault.Other);
        if (!_padded.Contains(file)) file.ForgetPadding();
        int before = file.End;
        bool fits = Disk.Append(path, file, work.Bytes.Span);
        // As the real host does it: a part of a command would be in the middle of the file.
        if (!fits) Disk.Cut(file, before);
        else if (work.PaddingUnitBytes > 0 && file.End == file.Length)
        {
            Disk.Pad(path, file, work.PaddingUnitBytes);
            _padded.Add(file);
        }

        work.Size = file.End;
        return fits || Fail(work, FileFault.NoSpace);
    }

    private bool CutZeros(FileWork work, string path) =>
        Disk.Find(path) is not { } file || !_padded.Remove(file) || Cut(work, file, file.End);

    private bool Reserve(FileWork work, string path)
    {
        DiskFile file = Disk.Find(path) ?? Disk.Make(path);
        work.Size = Disk.Reserve(path, file, work.MaxBytes);
        return work.Size >= file.End + (long)work.MaxBytes || Fail(work, FileFault.NoSpace);
    }

    private bool Cut(FileWork work, DiskFile file, int length)
    {
        Disk.Cut(file, length);
        work.Size = length;
        return true;
    }

    private bool Sync(FileWork work, string path)
    {
        if (Disk.Find(path) is not { } file) return Fail(work, FileFault.NotFound);
        if (Disk.SyncFails(path))
        {
            file.DropUnsynced();
            string mark = process.Absolute(work.OtherPath);
            if (work.OtherPath.Length > 0 && Disk.Find(mark) is null) Disk.Make(mark);
            return Fail(work, FileFault.Other);
        }

        // What is appended during a sync may be on disk after it, or not.
        file.Sync(_lengthAtStart[(int)work.Worker]);
        Disk.FileSynced();
        work.Size = file.Length;
        return true;
    }

    private bool Rename(FileWork work, string path, int step)
    {
        if (step == 0)
        {
            if (Disk.Find(path) is null) return Fail(work, FileFault.NotFound);
            Disk.Rename(path, process.Absolute(work.OtherPath));
            return false;
        }

        if (Disk.SyncFails(path)) return Fail(work, FileFault.Other);
        Disk.SyncFolder(process.Absolute(work.OtherPath));
        Disk.Kept(process.Absolute(work.OtherPath));
        if (work.OtherPath.Contains(".base.", StringComparison.Ordinal)) world.Counters.Count(Counter.LogRewrites);
        return true;
    }

    private bool Read(FileWork work, string path)
    {
        if (Disk.Find(path) is not { } file) return Fail(work, FileFault.NotFound);
        int from = (int)Math.Min(work.Offset, file.Length);
        // A real host reads less only at the end of a file, so the change log takes a short block for a file that was cut.
        bool isShort = IsSlowRead(work) && work.Worker != Worker.Changes;
        int most = isShort ? Math.Min(work.MaxBytes, Math.Max(16, file.Length / SlowPieces)) : work.MaxBytes;
        work.Result = process.Occupant.Reading(path, file.Bytes.Slice(from, Math.Min(most, file.Length - from)).ToArray());
        work.Size = file.Length;
        return true;
    }

    private bool Lock(FileWork work, string path)
    {
        if (Disk.Lock(path, process))
        {
            DiskFile file = Disk.Find(path) ?? Disk.Make(path);
            if (work.Bytes.Length == 0) return true;
            Disk.Cut(file, 0);
            Disk.Append(path, file, work.Bytes.Span);
            return true;
        }

        work.Result = Disk.Find(path)?.Bytes.ToArray() ?? [];
        return Fail(work, FileFault.Locked);
    }

    private static bool Fail(FileWork work, FileFault fault)
    {
        work.Fault = fault;
        work.Error = fault switch
        {
            FileFault.NotFound => "No such file or directory",
            FileFault.Locked => "Resource temporarily unavailable",
            FileFault.NoSpace => "No space left on device",
            _ => "Input/output error",
        };
        return true;
    }

    /// <summary>The step under way when the process or the machine died: a write has put down some of its bytes.</summary>
    private void Tear(FileWork work, int step)
    {
        if (work.Verb == FileVerb.Replace) world.Counters.Count(Counter.InterruptedReplaces);
        bool writes = work.Verb == FileVerb.Append || (work.Verb == FileVerb.Replace && step == 0);
        if (!writes || work.Bytes.Length == 0 || work.Chain?.Refuses(work) == true) return;
        // Before the spare is written, the folder is synced: that was the step under way.
        if (work.Verb == FileVerb.Replace && work.OtherPath.Length > 0 && !_settled.Contains(process.Absolute(work.Path))) return;
        string path = process.Absolute(work.Path);
        ReadOnlySpan<byte> part = work.Bytes.Span[..world.ChanceOfDisks.Below(work.Bytes.Length + 1)];
        if (work.Verb == FileVerb.Replace) path = Beside(work);
        DiskFile file = Disk.Find(path) ?? Disk.Make(path);
        if (work.Verb == FileVerb.Replace) Disk.Overwrite(path, file, part);
        else Disk.Append(path, file, part);
        world.Counters.Count(Counter.TornWrites);
    }
}
