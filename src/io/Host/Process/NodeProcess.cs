using System;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Runtime.ExceptionServices;

using Hexad.Core;
using Hexad.Engine;
using Hexad.Host.Files;
using Hexad.Host.Log;
using Hexad.Host.Loop;
using Hexad.Host.Native;
using Hexad.Host.Sockets;
using Hexad.Options;
using Hexad.Serving.Seam;

using LogLevel = Hexad.Serving.Seam.LogLevel;

namespace Hexad.Host.Process;

/// <summary>
/// One node of a server process, with everything around it that is the process's and not the node's: log, banner, pid
/// file, warnings about the machine, the loop, and the report of a crash.
/// </summary>
internal sealed class NodeProcess : ILogSink, IDisposable
{
    // Two links to each of the most nodes that a cluster has, and strangers.
    private const int BusDescriptors = 2048;

    // An epoll and two event counters.
    private const int DescriptorsOfThread = 3;

    // The last warning of a failed start often only refers to those before it.
    private const int KeptWarningCount = 3;

    private readonly NodeOptions _options;
    private readonly ServerLog _log;
    private readonly string _folder;
    private readonly long _fileLimit;
    private readonly NodeLoop _loop;
    private Node? _node;
    private string[] _lastWarnings = [];
    private Exception? _crash;
    private volatile bool _hasBeenReady;

    internal NodeProcess(NodeOptions options, bool portable, bool isDaemon, long fileLimit, bool isSupervised = false)
    {
        _options = options;
        _fileLimit = fileLimit;
        _folder = options.Directory = FileSystem.Shared.FullPath(options.Directory);
        _log = new ServerLog
        {
            File = options.LogFile.Length == 0 ? "" : Absolute(options.LogFile),
            IsSilent = isDaemon && options.LogFile.Length == 0,
            Level = LogLevel.Debug,
            Style = () => new LogStyle(options.LogFormat, options.LogTimestampFormat),
            // Only majority commits can hide a stalled disk. Other nodes write a line before the reply that follows it, as Redis does.
            IsQueued = () => options.ClusterDurableCommit == CommitQuorum.Majority,
        };
        if (options.SyslogEnabled) _log.UseSystemLog(options.SyslogIdent, options.SyslogFacility);
        SocketLayer sockets = portable ? new PortableSockets() : SocketLayer.Create();
        var facts = new HostFacts(portable ? "select" : "epoll", options.ConfigFile ?? "", RoomForClients, isSupervised ? "systemd"
            : "no", Build.OfProgram);
        _loop = new NodeLoop(sockets, this, () => _options.Directory, facts, WorkerCrashed, () => Bind(options.BackgroundCpuList))
        {
            WhenPhaseChanges = EnterPhase,
            ThreadCount = ThreadChoice.Of(options),
        };
    }

    /// <summary>What the process list shows; null where the process has more nodes than this one, or is not to show anything.</summary>
    internal ProcessTitle? Title { get; init; }

    /// <summary>Called on the node's thread.</summary>
    internal Action<NodePhase>? WhenPhaseChanges { get; init; }

    /// <summary>Whether an exception ends only this node, and not the process.</summary>
    internal bool CrashesAlone { get; init; }

    internal bool HasBeenReady => _hasBeenReady;

    /// <summary>Why it has ended with a code other than 0.</summary>
    internal string Failure => _crash is null ? _lastWarnings.LastOrDefault("") : $"It has crashed: {_crash.Message}";

    /// <summary>The same with its name, and with its log file or else the warnings before.</summary>
    internal string FailureReport => $"{_options.ConfigFile ?? $"Port {_options.Port}"}: "
        + (_log.File.Length > 0 ? $"{Failure} (log: {_log.File})" : string.Join(" / ", _lastWarnings));

    /// <summary>Descriptors that a node needs besides its clients': listeners, files, threads, and the bus of a small cluster.</summary>
    internal static int OtherDescriptors(NodeOptions options) =>
        (options.ClusterEnabled ? 192 : 96) + ((ThreadChoice.Of(options) - 1) * DescriptorsOfThread);

    /// <summary>Descriptors that a node would like to have.</summary>
    internal static long WantedDescriptors(NodeOptions options) =>
        (long)options.MaxClients + OtherDescriptors(options) + (options.ClusterEnabled ? BusDescriptors : 0);

    /// <summary>Number of clients for which the limit of open files leaves room.</summary>
    private long RoomForClients => Math.Max(1, _fileLimit - OtherDescriptors(_options));

    /// <summary>The name for its thread: its port.</summary>
    internal string Name => "hexad-" + _options.Port.ToString(CultureInfo.InvariantCulture);

    /// <summary>
    /// What has to hold before the process goes into the background or starts a thread; else the text for standard error.
    /// </summary>
    internal string? Check()
    {
        if (!FileSystem.Shared.IsFolder(_folder))
        {
            SystemError error = FileSystem.Shared.Exists(_folder) ? SystemError.NotDirectory : SystemError.NotFound;
            return $"Can't chdir to '{_options.Directory}': {error.Text()}";
        }

        return _log.TryOpen(out string fault) ? null : $"Can't open the log file '{_log.File}': {fault}";
    }

    /// <summary>Runs the node on this thread until it ends; the exit code.</summary>
    internal int Run(bool isDaemon)
    {
        try
        {
            Greet();
            Bind(_options.ServerCpuList);
            if (isDaemon || _options.PidFile is not null) WritePidFile();
            // Those about the machine explain no failure.
            _lastWarnings = [];
            _node = new Node(_options, _loop, HostFacts.Entropy());
            ShowTitle(_node);
            WarmCollector();
            int code = _loop.Run(_node, _node.State.Segments);
            if (isDaemon || _options.PidFile is not null) DeletePidFile();
            return code;
        }
        catch (Exception e)
        {
            Crashed(e);
            return 1;
        }
        finally
        {
            _loop.Dispose();
            _log.Flush();
        }
    }

    /// <summary>Moves the objects of the new node to the oldest generation: better here than while clients wait.</summary>
    private static void WarmCollector()
    {
        for (int generation = 0; generation < GC.MaxGeneration; generation++) GC.Collect(generation);
    }

    /// <summary>Gives the memory and the log of a node that has ended back, for the others of this process.</summary>
    internal void Release()
    {
        if (_crash is null) _node?.Dispose();
        else _node?.Abandon();
        _node = null;
        _log.Dispose();
    }

    /// <summary>
    /// Prints why the node has ended to standard error if its log goes to a file: with several nodes in a process, the user would have to
    /// look into all of their logs.
    /// </summary>
    internal void ReportFailure()
    {
        if (_log.File.Length > 0) LogOutput.WriteError(FailureReport);
    }

    /// <summary>Asks the node to end in order; from any thread.</summary>
    internal void RequestStop(StopReason reason) => _loop.RequestStop(reason);

    /// <summary>Asks the node to read changed files again; from any thread.</summary>
    internal void RequestReload() => _loop.RequestReload();

    /// <summary>The operator does not want to wait: say so; the caller ends the process.</summary>
    internal void Insist()
    {
        Write(LogLevel.Warning, LogRole.Primary, "You insist... exiting now.");
        _log.Flush();
        if (_options.PidFile is not null) DeletePidFile();
    }

    /// <summary>Logs before the node exists.</summary>
    internal void Warn(string text) => Write(LogLevel.Warning, LogRole.Primary, text);

    /// <inheritdoc/>
    public void Write(LogLevel level, LogRole role, string text)
    {
        // The option has one level more than the lines have: nothing.
        if ((int)level >= (int)_options.LogLevel) _log.Write(level, role, text);
        if (level == LogLevel.Warning) _lastWarnings = [.. _lastWarnings.TakeLast(KeptWarningCount - 1), text];
    }

    public void Dispose()
    {
        _loop.Dispose();
        _log.Dispose();
    }

    private static byte[] PidLine => LosslessUtf8.GetBytes($"{Environment.ProcessId}\n");

    private string PidPath => Absolute(_options.PidFile ?? "/var/run/hexad.pid");

    private string Absolute(string path) => Path.IsPathRooted(path) ? path : Path.Combine(_folder, path);

    private void Greet()
    {
        int pid = Environment.ProcessId;
        Write(LogLevel.Notice, LogRole.Child, "Hexad is starting");
        Write(LogLevel.Notice, LogRole.Child,
            $"Hexad version={Versions.Hexad}, Redis version={Versions.Redis}, bits=64, {Build.OfProgram}, pid={pid}, just started");
        Write(LogLevel.Notice, LogRole.Child, _options.ConfigFile is null
            ? "No configuration file specified: using the default configuration and the options of the command line"
            : "Configuration loaded");
        if (!Platform.IsNative) Write(LogLevel.Notice, LogRole.Child, "Using the portable host, which is meant for development and tests");
        WarnOfLimits();

        string mode = _options.ClusterEnabled ? "cluster" : "standalone";
        bool shows = _options.AlwaysShowLogo || (!_options.SyslogEnabled && _options.LogFile.Length == 0 && LogOutput.IsTerminal);
        if (shows && _options.LogFormat == LogFormat.Legacy)
            _log.WriteText(Banner.Text(Versions.Hexad, Versions.Redis, mode, _options.Port, pid));
        else Write(LogLevel.Notice, LogRole.Primary, $"Running mode={mode}, port={_options.Port}.");
    }

    private void WarnOfLimits()
    {
        if (RoomForClients < _options.MaxClients)
        {
            Warn($"maxclients is {_options.MaxClients}, but the operating system limits this process to {_fileLimit} open files. "
                + $"The maximum number of clients is reduced to {RoomForClients}. To allow more, raise the limit (ulimit -n).");
            _options.MaxClients = (uint)RoomForClients;
            if (_options.Contradiction is { } fault) Warn(fault);
        }

        string somaxconn = "/proc/sys/net/core/somaxconn";
        if (File.Exists(somaxconn) && int.TryParse(File.ReadAllText(somaxconn), CultureInfo.InvariantCulture, out int most)
            && most < _options.TcpBacklog)
            Warn($"WARNING: The TCP backlog setting of {_options.TcpBacklog} cannot be enforced because {somaxconn} is set to the lower " +
                $"value of {most}.");
    }

    private void ShowTitle(Node node)
    {
        if (Title is not { } title) return;
        title.Show(_options);
        node.TitleChanged += () => title.Show(_options);
    }

    private void Bind(string? cpuList)
    {
        SystemError error = CpuList.Apply(cpuList);
        if (error != SystemError.None) Warn($"Can't set the CPU affinity to '{cpuList}': {error.Text()}");
    }

    private void WritePidFile()
    {
        SystemError error = FileSystem.Shared.Write(PidPath, PidLine);
        if (error != SystemError.None) Warn($"Failed to write PID file: {PidPath}: {error.Text()}");
    }

    // The next server may have written its id already, and wait for the files of this one.
    private void DeletePidFile()
    {
        bool isOfAnother = FileSystem.Shared.Read(PidPath, out byte[] line) == SystemError.None
            && line.Length > 0 && !line.SequenceEqual(PidLine);
        if (!isOfAnother) FileSystem.Shared.Delete(PidPath);
    }

    /// <summary>The process dies of a signal.</summary>
    internal void Aborted()
    {
        _log.Flush();
        if (_options.CrashLogEnabled) CrashReport.Write(_log, "SIGABRT", _node);
    }

    private void EnterPhase(NodePhase phase)
    {
        if (phase == NodePhase.Ready) _hasBeenReady = true;
        WhenPhaseChanges?.Invoke(phase);
    }

    private void WorkerCrashed(Exception failure)
    {
        if (CrashesAlone) _loop.Post((_, _) => ExceptionDispatchInfo.Throw(failure));
        else Crashed(failure);
    }

    private void Crashed(Exception failure)
    {
        _log.Flush();
        if (_options.CrashLogEnabled) CrashReport.Write(_log, failure, _node);
        if (_options.PidFile is not null) DeletePidFile();
        _crash = failure;
        if (!CrashesAlone) Signals.ExitNow(1);
    }
}
