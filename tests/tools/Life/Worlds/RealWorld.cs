// Real processes with TLS. The program is the first process of new network, mount and process namespaces, so nothing outlives it.
//
// A machine is an address on the loopback interface, a file system in memory, and a file from which libfaketime reads its clock. Rules of
// iptables cut links, and stand for load balancers.
using System;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net.NetworkInformation;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Life;

internal sealed class RealWorld : IWorld
{
    private const string Root = "/run/life";
    private const int HealthCheckMs = 200;

    private readonly string _program;
    private readonly Certificates _certificates = new();
    private readonly ConcurrentDictionary<string, (string Certificate, string Key)> _issued = [];
    private readonly ConcurrentQueue<RealProcess> _processes = [];
    private readonly ConcurrentQueue<Task> _balancers = [];
    private readonly CancellationTokenSource _end = new();

    public RealWorld(string program)
    {
        _program = program;
        Mount(Root, "64m");
        Mount(Folder, "256m");
        (string certificate, string key) = _certificates.Issue("operator");
        TlsOptions = ["--tls", "--cacert", _certificates.Authority, "--cert", certificate, "--key", key];
        var arguments = new TlsArguments();
        for (int at = 0; at < TlsOptions.Length; at++) arguments.TryTake(TlsOptions, ref at);
        Tls = arguments.Result;
    }

    public string Folder => $"{Root}/operator";

    public string[] TlsOptions { get; }

    public ClientTls? Tls { get; }

    /// <summary>Sets the namespaces up. It refuses to touch any but new ones.</summary>
    public static void Prepare()
    {
        if (Environment.ProcessId != 1 || NetworkInterface.GetIsNetworkAvailable())
            throw new InvalidOperationException("A real life has to be the first process of new namespaces.");
        Mount("/run", "1g");
        Mount("/dev/shm", "64m");
        Environment.SetEnvironmentVariable("TMPDIR", "/run");
        Execute("ip", "link", "set", "lo", "up");
        Execute("ip", "address", "add", "10.0.0.1/8", "dev", "lo");
    }

    /// <summary>Leaves a file system no free space, or gives it back.</summary>
    public static void SetFull(string folder, bool isFull)
    {
        // fallocate fails if a file has grown since the free space was read.
        while (isFull && new DriveInfo(folder).AvailableFreeSpace is > 0 and var free)
            Shell.Run("fallocate", ["-l", $"{free}", $"{folder}/filler-{Guid.NewGuid():N}"]);
        if (!isFull) Array.ForEach(Directory.GetFiles(folder, "filler-*"), File.Delete);
    }

    public void Run(Action life)
    {
        try
        {
            life();
        }
        catch (ViolationException) when (_processes.Any(static process => process.HasCrashed))
        {
            // The crash is the cause, and is reported below.
        }

        if (_processes.FirstOrDefault(static process => process.HasCrashed) is { } crashed)
            throw new ViolationException(Rule.NoCrash, $"a process has ended with {crashed.ExitCode}\n{crashed.Output}");
    }

    public Machine AddMachine(string host, string balancer)
    {
        (string certificate, string key) = _issued.GetOrAdd(balancer, name => _certificates.Issue(name, host: name));
        Mount($"{Root}/{host}", "96m");
        return new RealMachine(this, host, $"{Root}/{host}", $"""
            port 0
            tls-port {Machine.Port}
            bind-source-addr {host}
            tls-cluster yes
            tls-replication yes
            standby-tls yes
            tls-cert-file {certificate}
            tls-key-file {key}
            tls-ca-cert-file {_certificates.Authority}
            """);
    }

    public void AddBalancer(string host, Func<Machine?> target) => _balancers.Enqueue(Ambient.Start(() =>
    {
        for (Machine? present = null; !_end.Token.WaitHandle.WaitOne(HealthCheckMs);)
        {
            if (target() is not { } next || next == present) continue;
            Execute("iptables", "-w", "-t", "nat", "-I", "OUTPUT", "-d", host, "-j", "DNAT", "--to", (present = next).Host);
        }

        return true;
    }));

    public Action Cut(Machine[] from, Machine[] to)
    {
        Change("-A");
        return () => Change("-D");

        void Change(string verb) => Execute("iptables", "-w", verb, "OUTPUT", "-s", Hosts(from), "-d", Hosts(to), "-j", "DROP");
        static string Hosts(Machine[] machines) => string.Join(',', machines.Select(static machine => machine.Host));
    }

    public ITool StartTool(string[] arguments, string input) => Start([$"XDG_STATE_HOME={Root}"], ["cli", .. arguments], input);

    public RealProcess Start(string[] variables, string[] arguments, string input = "")
    {
        var process = new RealProcess(["env", "-C", Folder, .. variables, _program, .. arguments], input, $"{Root}/{Guid.NewGuid():N}");
        _processes.Enqueue(process);
        return process;
    }

    public void Dispose()
    {
        _end.Cancel();
        Task.WaitAll(_balancers);
        foreach (RealProcess process in _processes) process.Dispose();
        Execute("iptables", "-F");
        Execute("iptables", "-t", "nat", "-F");
        Execute("umount", "--lazy", Root);
        _certificates.Dispose();
        _end.Dispose();
    }

    private static void Mount(string folder, string size) =>
        Execute("mount", "-t", "tmpfs", "-o", $"size={size}", "life", Directory.CreateDirectory(folder).FullName);

    private static void Execute(params string[] command)
    {
        Outcome outcome = Shell.Run(command[0], command[1..]);
        if (outcome.Code != 0) throw new InvalidOperationException($"{string.Join(' ', command)}: {outcome}");
    }
}

/// <summary>A process whose output goes to a file.</summary>
internal sealed class RealProcess : ITool, IDisposable
{
    private const int KilledCode = 137, TerminatedCode = 143;

    private readonly Process _process;
    private readonly string _output;

    public RealProcess(string[] command, string input, string output)
    {
        File.WriteAllText(_output = output, "");
        File.WriteAllText($"{output}.input", input);
        _process = Process.Start("/bin/sh", ["-c", "exec \"$@\" <\"$0.input\" >>\"$0\" 2>&1", output, .. command]);
    }

    public int? ExitCode => _process.HasExited ? _process.ExitCode : null;

    public bool HasCrashed => ExitCode is not (null or 0 or 1 or KilledCode or TerminatedCode);

    public string Output => File.ReadAllText(_output);

    public bool WaitForExit(int timeoutMs) => _process.WaitForExit(timeoutMs);

    public void SetPaused(bool isPaused) => Signal(isPaused ? "STOP" : "CONT");

    public void Terminate() => Signal("TERM");

    /// <summary>Does nothing if the process has just ended.</summary>
    public void Signal(string name) => Shell.Run("/bin/sh", ["-c", $"kill -{name} {_process.Id}"]);

    public void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        _process.Dispose();
    }
}
