using System;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Threading;

using Hexad.Client;
using Hexad.Core;
using Hexad.Persistence.Aof;
using Hexad.Persistence.Checksums;
using Hexad.Replication;

namespace Hexad;

/// <summary>
/// The program <c>hexad check-aof</c>, or <c>redis-check-aof</c>: checks the files of an append-only file, and can cut the last one after
/// its last valid command, or after a point in time.
/// </summary>
internal static class CheckAof
{
    private const int EndsWithinMs = 2_000;
    private const int LookEveryMs = 50;
    private const int FirstNotesBytes = 1 << 16;

    private const string Advice =
        "because it is not the last file. To do so nevertheless, which loses all writes in the later files, too, first move these files "
        + "aside, and remove their lines in the manifest.";

    private const string TimeForm = "The timestamp is in seconds since 1970, not in milliseconds. For today at 14:30: $(date -d 14:30 +%s)";

    /// <summary>Checks the files; the exit code is 0 if all are valid or have been repaired.</summary>
    internal static int Run(string programName, string[] arguments)
    {
        bool fixes = arguments.Length == 2 && arguments[0] == "--fix";
        bool cuts = arguments.Length == 3 && arguments[0] == "--truncate-to-timestamp";
        if (arguments.Length == 1 && arguments[0] is "--version" or "-v")
        {
            Console.WriteLine($"redis-check-aof {Versions.Redis} (Hexad {Versions.Hexad}, {Build.OfProgram})");
            return 0;
        }

        if ((arguments.Length != 1 && !fixes && !cuts) || arguments[^1].StartsWith('-'))
        {
            Console.Error.WriteLine($"Usage: {programName} [--fix|--truncate-to-timestamp $timestamp] <file.manifest|file.aof>");
            Console.Error.WriteLine(TimeForm);
            return 1;
        }

        AofTimes? times = cuts ? ParseTime(arguments[1]) : null;
        if (cuts && times is null) return 1;

        if (ProcessArguments.FaultOfPath(arguments[^1]) is { } unusable)
        {
            Console.Error.WriteLine(unusable);
            return 1;
        }

        if (Directory.Exists(arguments[^1]))
        {
            Console.Error.WriteLine($"{arguments[^1]} is a directory: name the manifest in it, such as appendonly.aof.manifest");
            return 1;
        }

        try
        {
            if ((fixes || cuts) && StaysInUse(arguments[^1]))
            {
                Console.Error.WriteLine($"A running node writes to {arguments[^1]}. Stop the node first.");
                return 1;
            }

            return Check(arguments[^1], fixes, times) ? 0 : 1;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine("Cannot open file: " + e.Message);
            return 1;
        }
    }

    /// <summary>The time to cut to; null if it is none, or in the future, as times in milliseconds are. The reason is printed.</summary>
    private static AofTimes? ParseTime(string text)
    {
        bool isNumber = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long seconds);
        if (isNumber && seconds <= DateTimeOffset.UtcNow.ToUnixTimeSeconds()) return new AofTimes(seconds);
        Console.Error.WriteLine((isNumber ? $"{AofTimes.Text(seconds)} is in the future. " : $"'{text}' is no timestamp. ") + TimeForm);
        return null;
    }

    /// <summary>
    /// Whether a node holds the lock of the file: it would go on writing behind the place where the file is cut. One that has answered
    /// SHUTDOWN ends a moment later.
    /// </summary>
    private static bool StaysInUse(string manifest)
    {
        for (int waited = 0; waited < EndsWithinMs; waited += LookEveryMs)
        {
            if (!IsInUse(manifest)) return false;
            Thread.Sleep(LookEveryMs);
        }

        return true;
    }

    private static bool IsInUse(string path)
    {
        string lockFile = path + ".lock";
        if (!File.Exists(lockFile)) return false;
        try
        {
            using var taken = new FileStream(lockFile, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }

    private static bool Check(string path, bool fixes, AofTimes? times)
    {
        if (!IsManifest(path))
        {
            Console.WriteLine("Start checking Old-Style AOF");
            if (!CheckLast([path], fixes, times) || !CanTellTime(times)) return false;
            Console.WriteLine($"AOF {path} is valid");
            return true;
        }

        Console.WriteLine("Start checking Multi Part AOF");
        AofManifest? manifest =
            AofManifest.Parse(TextFile.Read(File.ReadAllBytes(path)), out string fault, out (int Number, string Text) line);
        if (manifest is null)
        {
            Console.WriteLine($"{fault}: line {line.Number}: '{line.Text}'");
            return false;
        }

        if (!CheckManifestSum(path)) return false;
        WarnOfUnlistedFiles(path, manifest);
        AofFile[] files = manifest.ToLoad;
        string[] paths = Array.ConvertAll(files, file => Path.Combine(Path.GetDirectoryName(path) ?? "", file.Name));
        bool announced = false;
        foreach ((AofFile file, string name) in files.Zip(paths))
        {
            string kind = file.Type == AofFileType.Base ? "BASE" : "INCR";
            if (kind == "BASE") Console.WriteLine($"Start to check BASE AOF ({(IsSnapshot(name) ? "RDB" : "RESP")} format).");
            else if (!announced) Console.WriteLine("Start to check INCR files.");
            announced |= kind == "INCR";
            if (!(file == files[^1] ? CheckLast(paths, fixes, times) : CheckFile(name, paths, fixes, times))) return false;
            if (kind == "INCR" && file != files[^1] && !CheckLength(name, paths[Array.IndexOf(files, file) + 1])) return false;
            Console.WriteLine($"{kind} AOF {file.Name} is valid");
        }

        if (!CanTellTime(times)) return false;
        Console.WriteLine("All AOF files and manifest are valid");
        return true;
    }

    // A file that has lost whole appends has no wrong checksum. One from which an editor has removed a command still has its last sum.
    private static bool CheckLength(string path, string nextPath)
    {
        using FileStream file = File.OpenRead(path);
        if (AofNotes.FindFollows(StartOf(nextPath, FirstNotesBytes)) is not { } noted || file.Length >= noted) return true;
        var end = new byte[Math.Min(file.Length, RunningSum.MaxLineBytes)];
        file.Seek(-end.Length, SeekOrigin.End);
        file.ReadExactly(end);
        int at = end.AsSpan().LastIndexOf(RunningSum.Prefix);
        bool isEdited = at >= 0 && RunningSum.Read(end.AsSpan(at))?.Length + (end.Length - at) == noted;
        string fault = $"AOF {Path.GetFileName(path)} has only {file.Length} of its {noted} bytes";
        Console.WriteLine(isEdited ? $"Warning: {fault}, as after an edit. A node with damaged-files wait refuses it."
            : $"{fault}, so it lacks writes. Prefer the data of another node, or a backup.");
        return isEdited;
    }

    private static bool CheckManifestSum(string path)
    {
        TextState state = TextSum.OfManifest.Check(File.ReadAllBytes(path));
        if (state == TextState.Flipped) Console.WriteLine("The manifest has a wrong checksum: one of its bits has flipped.");
        if (state == TextState.Changed)
            Console.WriteLine("Warning: the manifest has a wrong checksum. After an edit, remove its line with hexad-sum.");
        return state != TextState.Flipped;
    }

    private static bool CheckLast(string[] paths, bool fixes, AofTimes? times)
    {
        long before = new FileInfo(paths[^1]).Length;
        bool isValid = CheckFile(paths[^1], paths, fixes, times);
        if (new FileInfo(paths[^1]).Length < before) AofLife.End(paths);
        return isValid;
    }

    private static void WarnOfUnlistedFiles(string path, AofManifest manifest)
    {
        FileInfo[] files = Array.FindAll(new FileInfo(path).Directory!.GetFiles(), static file => file.Length > 0);
        string[] names = Array.ConvertAll(files, static file => file.Name);
        foreach (string name in manifest.LaterIncrements(Path.GetFileNameWithoutExtension(path), names))
            Console.WriteLine($"Warning: {name} is not in the manifest, which may have lost its last lines. It will not be loaded.");
    }

    private static bool CanTellTime(AofTimes? times)
    {
        if (times is null || times.HasTimestamps) return true;
        Console.WriteLine($"Nothing is truncated: the AOF has no timestamps up to {times.Until}. It was rewritten after that time, or " +
            "aof-timestamp-enabled was off.");
        return false;
    }

    /// <param name="path">The file.</param>
    /// <param name="paths">All files. Only the last one may be cut.</param>
    /// <param name="fixes">Whether to cut it after its last valid command.</param>
    /// <param name="times">The time after which to cut it, and the times of the files before it; null to keep all times.</param>
    private static bool CheckFile(string path, string[] paths, bool fixes, AofTimes? times)
    {
        bool isLast = path == paths[^1];
        using var file = new FileStream(path, FileMode.Open, fixes || times is not null ? FileAccess.ReadWrite : FileAccess.Read);
        string name = Path.GetFileName(path);
        if (AofFile.FaultOfStart(name, StartOf(path)) is { } fault)
        {
            Console.WriteLine(fault);
            return false;
        }

        long start = 0;
        if (IsSnapshot(path))
        {
            if (!CheckRdb.IsValid(file, path, out start, out long createdAtSeconds))
            {
                Console.WriteLine("RDB preamble of AOF file is not sane, aborting.");
                return false;
            }

            times?.NoteSnapshot(createdAtSeconds);
            Console.WriteLine("RDB preamble is OK, proceeding with AOF tail...");
        }

        var scan = AofScan.Of(file, start, times, MayBePadded(path, paths));
        if (isLast && times is { HasTimestamps: true })
            Console.WriteLine($"The AOF has the times from {AofTimes.Text(times.First)} to {AofTimes.Text(times.Last)}");
        if (times is not null && scan.LaterFrom is not null) return CutAfter(file, name, isLast, scan, times);
        if (scan.Fault.Length > 0) Console.WriteLine($"AOF {name} {scan.Fault}");
        long damaged = scan.Fault.Length == 0 ? 0 : file.Length - scan.ValidTo;
        if (damaged == 0 && times is { HasTimestamps: true })
            Console.WriteLine($"Truncate nothing in AOF {name} to timestamp {AofTimes.Text(times.Until)}");
        else Console.WriteLine($"AOF analyzed: filename={name}, size={file.Length}, ok_up_to={scan.ValidTo}, ok_up_to_line={scan.Line}, " +
            $"diff={damaged}");
        if (damaged == 0 && scan.Zeros > 0) ReportZeros(file, scan, fixes, paths);
        if (damaged == 0) return true;
        if (scan.HasUnknownCommand) Console.WriteLine("If rename-command has given it that name, a server with that line loads the file.");
        if (fixes) return Repair(file, name, isLast, scan.ValidTo);
        Console.WriteLine(scan.HasUnknownCommand
            ? $"AOF {name} is not valid for this release. If a newer server or one with modules has written it, keep it as it is, and "
                + "load it there."
            : $"AOF {name} is not valid. Use the --fix option to try fixing it. That loses all writes in its last {damaged} bytes.");
        return false;
    }

    // A node cuts off the zeros of an increment before the next one gets a byte.
    private static bool MayBePadded(string path, string[] paths) => !path.EndsWith(".base.aof", StringComparison.Ordinal)
        && paths.Skip(Array.IndexOf(paths, path) + 1).All(static later => new FileInfo(later) is { Exists: true, Length: 0 });

    // A member has to find its zeros: they tell it that the disk may have lost its last append.
    private static void ReportZeros(FileStream file, AofScan scan, bool fixes, string[] paths)
    {
        string name = Path.GetFileName(file.Name);
        if (fixes && !AofLife.IsOfMember(paths))
        {
            file.SetLength(scan.ValidTo);
            Console.WriteLine($"Removed {scan.Zeros} zeros from the end of AOF {name}");
        }
        else Console.WriteLine($"AOF {name} ends with {scan.Zeros} zeros, as aof-preallocate writes them. Hexad loads it as it is. "
            + "For Redis, let a node load it and shut down first.");
    }

    private static bool Repair(FileStream file, string name, bool isLast, long length)
    {
        if (!isLast)
        {
            Console.WriteLine($"Failed to truncate AOF {name} {Advice}");
            return false;
        }

        Console.WriteLine($"This will shrink the AOF {name} from {file.Length} bytes, with {file.Length - length} bytes, " +
            $"to {length} bytes");
        Console.Write("Continue? [y/N]: ");
        if (Console.ReadLine() is not { } answer || !answer.StartsWith("y", StringComparison.OrdinalIgnoreCase))
        {
            Console.WriteLine("Aborting...");
            return false;
        }

        file.SetLength(length);
        Console.WriteLine($"Successfully truncated AOF {name}");
        return true;
    }

    private static bool CutAfter(FileStream file, string name, bool isLast, AofScan scan, AofTimes times)
    {
        long length = scan.LaterFrom!.Value;
        if (times.Until < times.First)
        {
            Console.WriteLine($"AOF {name} has nothing before timestamp {AofTimes.Text(times.Until)}: the AOF was begun or rewritten at " +
                $"{AofTimes.Text(times.First)}. Nothing is truncated, aborting...");
            return false;
        }

        if (!isLast)
        {
            Console.WriteLine($"Failed to truncate AOF {name} to timestamp {times.Until} to offset {length} {Advice}");
            return false;
        }

        string removed = $"{scan.LaterCommands} commands, {file.Length - length} of {file.Length} bytes";
        file.SetLength(length);
        Console.WriteLine($"Successfully truncated AOF {name} to timestamp {AofTimes.Text(times.Until)}: removed {removed}");
        return true;
    }

    // By its name, or else by its content, since any file can be named: the first line of a manifest begins with 'file'.
    private static bool IsManifest(string path)
    {
        if (path.EndsWith(".manifest", StringComparison.Ordinal)) return true;
        using var text = new StreamReader(path);
        for (string? line = text.ReadLine(); line is not null; line = text.ReadLine())
            if (!line.StartsWith('#')) return line.StartsWith("file ", StringComparison.Ordinal);
        return false;
    }

    private static bool IsSnapshot(string path) =>
        StartOf(path) is var start && (start.StartsWith("REDIS"u8) || start.StartsWith("VALKEY"u8));

    private static ReadOnlySpan<byte> StartOf(string path, int length = 6)
    {
        var head = new byte[length];
        using FileStream file = File.OpenRead(path);
        return head.AsSpan(0, file.ReadAtLeast(head, head.Length, throwOnEndOfStream: false));
    }
}
