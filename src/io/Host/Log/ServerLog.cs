using System;
using System.Runtime.InteropServices;
using System.Text;

using Hexad.Core;
using Hexad.Host.Files;
using Hexad.Host.Native;
using Hexad.Options;
using Hexad.Serving.Seam;

using LogLevel = Hexad.Serving.Seam.LogLevel;

namespace Hexad.Host.Log;

/// <summary>Where log lines go.</summary>
public interface ILogSink
{
    /// <summary>Writes one line, if its level is wanted.</summary>
    void Write(LogLevel level, LogRole role, string text);
}

/// <summary>Who writes a line: the letter after the process id.</summary>
public enum LogRole
{
    /// <summary>M.</summary>
    Primary,

    /// <summary>S.</summary>
    Replica,

    /// <summary>C: a child that saves; ours are threads, which write as what their node is.</summary>
    Child,

    /// <summary>X: a sentinel.</summary>
    Sentinel,
}

/// <summary>
/// A log in one of several formats (<see cref="LogStyle"/>). Without a file, lines go to the standard output. The file is opened for each
/// line, so that a rotated log is followed. The descriptor of the last line stays open until the next: when the system has no more, the log
/// still says why.
/// </summary>
public sealed unsafe class ServerLog : ILogSink, IDisposable
{
    private const int PriorityDebug = 7, PriorityInfo = 6, PriorityNotice = 5, PriorityWarning = 4;
    private const int LogWithProcessId = 1, LogWithoutDelay = 8, LogWithoutWaiting = 16;
    private readonly LogQueue _queue;
    private bool _usesSystemLog;
    private OpenFile? _lastFile;

    public ServerLog() => _queue = new LogQueue(count =>
        Prepare(LogLevel.Warning, LogRole.Primary, $"{count} lines are missing here, since the log could not be written in time.").Write());

    /// <summary>Whether another thread writes the lines now, so that the caller does not wait for the disk.</summary>
    public Func<bool> IsQueued { get; init; } = static () => false;

    /// <summary>Lines below this level are left out.</summary>
    public LogLevel Level { get; set; } = LogLevel.Notice;

    /// <summary>The current format of lines.</summary>
    public Func<LogStyle> Style { get; init; } = static () => default;

    /// <summary>The file's path; empty: the standard output.</summary>
    public string File { get; set; } = "";

    /// <summary>Whether nothing is written to the standard output: a daemon has none.</summary>
    public bool IsSilent { get; set; }

    /// <summary>
    /// Has lines go to the system's log too. The system has one identity for the process, so the last call counts.
    /// </summary>
    public void UseSystemLog(string identity, SyslogFacility facility)
    {
        if (!Platform.IsNative) throw new PlatformNotSupportedException("The portable host has no system log.");
        // openlog keeps the pointer: the text stays for as long as the process lives.
        byte[] text = Encoding.UTF8.GetBytes(identity);
        var kept = (byte*)NativeMemory.AllocZeroed((nuint)text.Length + 1);
        text.CopyTo(new Span<byte>(kept, text.Length));
        int code = facility == SyslogFacility.User ? 1 : 16 + (facility - SyslogFacility.Local0);
        LibC.OpenSystemLog(kept, LogWithProcessId | LogWithoutDelay | LogWithoutWaiting, code << 3);
        _usesSystemLog = true;
    }

    /// <inheritdoc/>
    public void Write(LogLevel level, LogRole role, string text)
    {
        if (level < Level) return;
        (Action write, int bytes) = Prepare(level, role, text);
        if (IsQueued()) _queue.Add(write, bytes);
        else _queue.Flush(write);
    }

    /// <summary>Returns when all lines so far are written.</summary>
    public void Flush() => _queue.Flush();

    /// <summary>
    /// Writes text of many lines: the banner and crash reports. In the format of Redis it has no time or level; in the others it is a
    /// single message. It is written before this returns, after all earlier lines.
    /// </summary>
    public void WriteText(string text)
    {
        if (Style().Format == LogFormat.Legacy) _queue.Flush(() => Put(Encoding.UTF8.GetBytes(text)));
        else _queue.Flush(Prepare(LogLevel.Warning, LogRole.Primary, text).Write);
    }

    /// <summary>Whether the log file can be written; if not, the system's words.</summary>
    public bool TryOpen(out string error)
    {
        error = "";
        if (File.Length == 0) return true;
        using OpenFile? file = FileSystem.Shared.Open(File, OpenMode.Append, out SystemError fault);
        if (file is null) error = fault.Text();
        return file is not null;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _queue.Flush(() => Hold(null));
        _queue.Dispose();
    }

    // A line has the time of its event, however late it is written.
    private (Action Write, int Bytes) Prepare(LogLevel level, LogRole role, string text)
    {
        byte[] line = Encoding.UTF8.GetBytes(Style().Line(Environment.ProcessId, role, DateTimeOffset.Now, level, text));
        return (WriteLine, line.Length);

        void WriteLine()
        {
            Put(line);
            if (_usesSystemLog && Platform.IsNative) LibC.SystemLog(PriorityOf(level), "%s", text);
        }
    }

    private void Put(byte[] bytes)
    {
        if (File.Length == 0)
        {
            if (!IsSilent) LogOutput.Write(bytes);
            return;
        }

        if (FileSystem.Shared.Open(File, OpenMode.Append, out _) is { } file) Hold(file);
        // A log that cannot be written must not stop the server, as in Redis.
        _lastFile?.Write(bytes);
    }

    private void Hold(OpenFile? file)
    {
        _lastFile?.Dispose();
        _lastFile = file;
    }

    private static int PriorityOf(LogLevel level) => level switch
    {
        LogLevel.Debug => PriorityDebug,
        LogLevel.Verbose => PriorityInfo,
        LogLevel.Notice => PriorityNotice,
        _ => PriorityWarning,
    };
}
