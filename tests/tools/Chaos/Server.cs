using System;
using System.Diagnostics;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Chaos;

/// <summary>The cluster does not do what the run waits for.</summary>
internal sealed class StuckException(string message) : Exception(message);

/// <summary>One node. Member 0 of a shard is its primary when a fault begins, and the members are on different machines.</summary>
internal sealed class Server(Network network, string[] command, Settings settings, int shard, int member)
{
    private static readonly ConnectOptions Timeouts = new() { ConnectTimeoutMs = 5000, ReplyTimeoutMs = 5000 };
    private Process? _process;

    public int Shard { get; } = shard;

    public int Member { get; } = member;

    public int Machine => (Shard + Member) % Network.MachineCount;

    public Endpoint Endpoint => new(Network.AddressOf(Machine), 7000 + (10 * Shard) + Member);

    public string Address => Endpoint.ToString();

    public int PrimaryPort => Endpoint.Port + 1000;

    public string Folder => $"{Network.Folder}/node-{Endpoint.Port}";

    public string Log => $"{Folder}/log";

    /// <summary>By how much the clock of its machine is ahead.</summary>
    public int AheadMs => settings.SkewMs * Machine / (Network.MachineCount - 1);

    // The kernel has no namespaces for the wall clock.
    private string[] Clock => AheadMs == 0 ? [] :
    [
        "env", "LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1", $"FAKETIME=+{AheadMs / 1000}.{AheadMs % 1000:D3}",
        "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0",
    ];

    public void Start()
    {
        Directory.CreateDirectory(Folder);
        string[] arguments = network.On(Machine,
        [
            .. Clock, .. command, "--port", $"{Endpoint.Port}", "--bind", Endpoint.Host, "--protected-mode", "no", "--dir", Folder,
            "--cluster-enabled", "yes", "--cluster-node-timeout", $"{settings.NodeTimeoutMs}", "--repl-diskless-sync-delay", "0",
            .. settings.Mode.Options, .. settings.HasTransactions ? ["--primary-port", $"{PrimaryPort}"] : Array.Empty<string>(),
        ]);

        // The log gets both streams, so that it has the report of a crash, too.
        _process = Shell.Start("/bin/sh", ["-c", "exec \"$@\" >>\"$0\" 2>&1", Log, .. arguments]);
    }

    public void Kill()
    {
        _process!.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _process = null;
    }

    public void Signal(string name) => Shell.Signal(name, Running().Id);

    /// <summary>Sends a command on a connection of its own.</summary>
    public Reply Call(params string[] arguments)
    {
        Running();
        using Connection connection = Connection.Open(Endpoint, Timeouts);
        return connection.Call(arguments);
    }

    /// <summary>Sends a command that has to succeed.</summary>
    public void Order(params string[] arguments)
    {
        if (Call(arguments) is { IsError: true } error) throw new StuckException($"{Address} refuses {arguments[0]}: {error.Text}");
    }

    /// <summary>Returns a field of INFO or CLUSTER INFO, or an empty string.</summary>
    public string Field(string name, params string[] arguments) =>
        Call(arguments).Text.Split("\r\n").FirstOrDefault(line => line.StartsWith(name + ":"))?[(name.Length + 1)..] ?? "";

    public string Durability(string name) => Field($"durability_{name}", "CLUSTER", "DURABILITY", "STATUS");

    public bool IsPrimary() => Field("role", "INFO", "replication") == "master";

    private Process Running() => _process is { HasExited: false } ? _process
        : throw new StuckException($"{Address} has exited:\n    {string.Join("\n    ", File.ReadLines(Log).TakeLast(10))}");
}
