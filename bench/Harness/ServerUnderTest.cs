using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using System.Threading;

using Hexad.Client;
using Hexad.Processes;
using Hexad.Tls;

namespace Hexad.Bench.Harness;

/// <summary>A server: its name in the report, and the command to which options are added.</summary>
public sealed record ServerCommand(string Name, string[] Words)
{
    /// <summary>The key groups that it gets in cluster mode, or null.</summary>
    public string? KeyGroups { get; init; }

    /// <summary>Whether it is a build of Hexad.</summary>
    public bool IsHexad => Name.StartsWith("Hexad", StringComparison.Ordinal);

    /// <summary>Whether it is Garnet, whose options are not those of Redis.</summary>
    public bool IsGarnet => Words[0].Contains("garnet", StringComparison.OrdinalIgnoreCase);
}

/// <summary>A running server, pinned to a core, with a directory of its own. It is stopped when this object is disposed.</summary>
public sealed class ServerUnderTest : IDisposable
{
    private static readonly ClientTls UncheckedTls = new(new TlsContextOptions { VerifiesServer = false }, null);
    private readonly Process _process;
    private readonly string _folder;
    private readonly Dictionary<string, bool> _known = [];

    private ServerUnderTest(ServerCommand command, Process process, int port, string folder)
    {
        Command = command;
        _process = process;
        Port = port;
        _folder = folder;
    }

    /// <summary>Its command.</summary>
    public ServerCommand Command { get; }

    /// <summary>Its port on 127.0.0.1.</summary>
    public int Port { get; }

    /// <summary>Its port for a load over TLS, or 0.</summary>
    public int TlsPort { get; set; }

    /// <summary>Its <c>primary-port</c> if that gets the load, or 0.</summary>
    public int PrimaryPort { get; set; }

    /// <summary>The other nodes of its cluster, primaries first. They are measured and stopped with it.</summary>
    public List<ServerUnderTest> Others { get; } = [];

    /// <summary>The nodes that get the load: itself, and the other primaries of its cluster.</summary>
    public IEnumerable<ServerUnderTest> Primaries => Others.Take(SixNodes.Shards - 1).Prepend(this);

    /// <summary>The time from its start to its first PONG, in milliseconds.</summary>
    public double StartMs { get; private set; }

    private int LoadPort => TlsPort != 0 ? TlsPort : PrimaryPort != 0 ? PrimaryPort : Port;

    private IEnumerable<int> Threads =>
        Directory.GetDirectories($"/proc/{_process.Id}/task").Select(static path => int.Parse(Path.GetFileName(path)));

    // The first thread of the process, but in Hexad the first one that is named after the port.
    private int MainThread => field > 0 ? field : field = Threads.Order()
        .FirstOrDefault(thread => File.ReadAllText($"/proc/{_process.Id}/task/{thread}/comm") == $"hexad-{Port}\n", _process.Id);

    /// <summary>Starts a server on a core and waits for its first PONG.</summary>
    public static ServerUnderTest Start(ServerCommand command, int core, params string[] options)
    {
        int port = FreePorts.Take();
        string folder = Directory.CreateTempSubdirectory("hexad-bench-").FullName;
        var start = new ProcessStartInfo("taskset")
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        string[] words =
        [
            "-c", core.ToString(), .. command.Words, "--port", port.ToString(), "--bind", "127.0.0.1",
            .. command.IsGarnet ? (string[])[] : ["--save", "", "--dir", folder], .. options,
        ];
        foreach (string word in words) start.ArgumentList.Add(word);
        long began = Stopwatch.GetTimestamp();
        Process process = Process.Start(start)!;
        process.OutputDataReceived += static (_, _) => { };
        process.ErrorDataReceived += static (_, _) => { };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        var server = new ServerUnderTest(command, process, port, folder);
        try
        {
            server.AwaitPong(began);
            if (command.KeyGroups is { } groups && options.Contains("--cluster-enabled"))
                server.Call("CLUSTER", "KEY-GROUPS", "ADD", groups);
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    /// <summary>Opens a connection.</summary>
    public Connection Connect() => Connection.Open(new Endpoint("127.0.0.1", Port));

    /// <summary>Opens a connection for calls that are measured: over TLS, if the server has a port for that.</summary>
    public Connection ConnectForLoad() => Connection.Open(new Endpoint("127.0.0.1", LoadPort),
        new ConnectOptions { ReplyTimeoutMs = 60_000, Tls = TlsPort == 0 ? null : UncheckedTls });

    /// <summary>Runs a command that must not fail.</summary>
    public Reply Call(params string[] arguments)
    {
        using Connection connection = Connect();
        Reply reply = connection.Call(arguments);
        return reply.IsError ? throw new CaseException($"{Command.Name} replies to {arguments[0]}: {reply.Text}") : reply;
    }

    /// <summary>Repeats a command until its reply contains a text.</summary>
    public void Await(string text, params string[] call)
    {
        long began = Stopwatch.GetTimestamp();
        while (!Call(call).Text.Contains(text, StringComparison.Ordinal))
        {
            if (Stopwatch.GetElapsedTime(began).TotalSeconds > 30) throw new CaseException($"{Command.Name} does not report {text}");
            Thread.Sleep(50);
        }
    }

    /// <summary>Whether it has all of these commands.</summary>
    public bool Knows(CallTemplate calls) => calls.Names.All(name => _known.TryGetValue(name.Command, out bool isKnown) ? isKnown
        : _known[name.Command] = !Call("COMMAND", "INFO", name.Command).Elements[0].IsNull);

    /// <summary>The CPU time of all its threads and nodes, in the program and in the kernel, in microseconds.</summary>
    public double CpuUs() => GetProcessClock(_process.Id, out int clock) == 0 && ReadClock(clock, out Timespec time) == 0
        ? (time.Seconds * 1e6) + (time.Nanoseconds / 1e3) + Others.Sum(static node => node.CpuUs())
        : throw new InvalidOperationException($"{Command.Name} has ended");

    /// <summary>The CPU time of the thread that runs its commands, in microseconds.</summary>
    public double MainThreadCpuUs() => long.Parse(File.ReadAllText($"/proc/{_process.Id}/task/{MainThread}/schedstat").Split(' ')[0]) / 1e3;

    /// <summary>Pins the thread that runs its commands to one core, and all others to other cores.</summary>
    public void PinThreads(int mainCore, int[] otherCores)
    {
        foreach (int thread in Threads) Cores.Pin(thread, thread == MainThread ? [mainCore] : otherCores);
    }

    /// <summary>The size of the file that it runs, in bytes.</summary>
    public long ExecutableBytes() => new FileInfo(File.ResolveLinkTarget($"/proc/{_process.Id}/exe", true)!.FullName).Length;

    /// <summary>Its resident memory in bytes.</summary>
    public long ResidentBytes() => StatusBytes("VmRSS:");

    /// <summary>The part of that which is not read from files, and so cannot be shared with other processes or dropped.</summary>
    public long OwnBytes() => StatusBytes("RssAnon:");

    /// <summary>Stops the server and deletes its directory.</summary>
    public void Dispose()
    {
        foreach (ServerUnderTest node in Others) node.Dispose();
        if (!_process.HasExited) _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private long StatusBytes(string name) => 1024 * long.Parse(
        File.ReadLines($"/proc/{_process.Id}/status").First(line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..^3],
        CultureInfo.InvariantCulture);

    private void AwaitPong(long began)
    {
        while (true)
        {
            try
            {
                using Connection connection = Connect();
                if (!connection.Call("PING").IsError)
                {
                    StartMs = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
                    return;
                }
            }
            catch (ConnectionException)
            {
                // It does not listen yet.
            }

            if (_process.HasExited)
                throw new InvalidOperationException($"{Command.Name} ended with code {_process.ExitCode} before it answered");
            if (Stopwatch.GetElapsedTime(began).TotalSeconds > 20) throw new TimeoutException($"{Command.Name} did not answer within 20 s");
            Thread.SpinWait(2000);
        }
    }

    [DllImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static extern int GetProcessClock(int process, out int clock);

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int ReadClock(int clock, out Timespec time);

    private readonly record struct Timespec(long Seconds, long Nanoseconds);
}
