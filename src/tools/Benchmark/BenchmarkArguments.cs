using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;

using Hexad.Client;
using Hexad.Core;

namespace Hexad.Benchmark;

/// <summary>The options, which are those of redis-benchmark.</summary>
public sealed class BenchmarkArguments
{
    private const int MaxThreads = 500;
    private readonly TlsArguments _tls = new();
    private string? _host;
    private int? _port;
    private ClientTls? _machineTls;

    public string Host { get => _host ?? "127.0.0.1"; private set => _host = value; }
    public int Port { get => _port ?? 6379; private set => _port = value; }
    public string? SocketPath { get; private set; }
    public string? User { get; private set; }
    public string? Password { get; private set; }
    public int Clients { get; private set; } = 50;
    public long Requests { get; private set; } = 100_000;
    public int DataSize { get; private set; } = 3;
    public int Database { get; private set; }
    public int Threads { get; private set; }
    public bool Cluster { get; private set; }
    public bool Resp3 { get; private set; }
    public bool KeepAlive { get; private set; } = true;

    /// <summary>The upper limit of the random numbers; null if requests are sent as they are.</summary>
    public long? RandomRange { get; private set; }

    public int Pipeline { get; private set; } = 1;
    public bool Quiet { get; private set; }
    public bool Csv { get; private set; }
    public bool Loop { get; private set; }
    public bool Idle { get; private set; }
    public bool Tracking { get; private set; }
    public bool LastFromInput { get; private set; }
    public ulong Seed { get; private set; } = (ulong)Environment.TickCount64;
    public HashSet<string> Tests { get; } = new(StringComparer.OrdinalIgnoreCase);
    public List<byte[]> Command { get; } = [];

    /// <summary>The TLS options; null: without TLS.</summary>
    public ClientTls? Tls => _machineTls ?? _tls.Result;

    /// <summary>User, password and TLS options.</summary>
    public Credentials Credentials => new(User, Password) { Tls = Tls };

    /// <summary>Warnings about the options.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>The address of the server.</summary>
    public Endpoint Endpoint => new(Host, Port, SocketPath);

    /// <summary>If not null, the program prints this and ends with <see cref="ExitCode"/>, without measuring.</summary>
    public string? Message { get; private set; }

    /// <summary>The exit code if there is a <see cref="Message"/>.</summary>
    public int ExitCode { get; private set; }

    /// <summary>Parses the command line. The first argument that is not an option starts the command to measure.</summary>
    public static BenchmarkArguments Parse(string program, string[] arguments, Func<string, string?> environment)
    {
        var parsed = new BenchmarkArguments { Password = environment("REDISCLI_AUTH") };
        byte[][] bytes = ProcessArguments.ToBytes(arguments);
        for (int i = 0; i < arguments.Length && parsed.Message is null; i++)
        {
            string name = arguments[i];
            if (parsed.Flag(name, program)) continue;
            if (parsed._tls.TryTake(arguments, ref i)) continue;
            if (!name.StartsWith('-'))
            {
                for (; i < arguments.Length; i++) parsed.Command.Add(bytes[i]);
                break;
            }

            if (i + 1 >= arguments.Length || !parsed.Value(name, arguments[i + 1])) parsed.Invalid(name, program);
            i++;
        }

        if (!parsed.KeepAlive)
        {
            parsed.Warnings.Add("WARNING: Without keepalive, closed connections occupy ports for a minute. "
                + "'sysctl net.ipv4.tcp_tw_reuse=1' helps if ports run out.");
        }

        if (parsed.Command.Count > 0 && parsed.Tests.Count > 0) parsed.Warnings.Add("WARNING: Option -t is ignored.");
        if (parsed.Command.Count == 0 && parsed.Message is null) parsed.CheckTests(program);
        if (parsed._tls.Warning is { } warning) parsed.Warnings.Add(warning);
        if (!parsed._tls.HasOptions && parsed.SocketPath is null && MachineAccess.Find(environment, parsed.Warnings.Add) is { } machine)
            parsed.UseMachine(machine, program);
        return parsed;
    }

    private void UseMachine(MachineAccess machine, string program)
    {
        if (machine.Resolve(program, _host, _port) is not { } server) return;
        (Host, Port) = (server.Host, Cluster && _port is null ? machine.Node.Port : server.Port);
        Credentials login = machine.Complete(Credentials);
        (User, Password, _machineTls) = (login.User, login.Password, login.Tls);
    }

    /// <summary>As Redis, the known tests run in spite of unknown ones: scripts may name those of other versions.</summary>
    private void CheckTests(string program)
    {
        string[] unknown = [.. Tests.Where(static test => !Workload.IsStandard(test))];
        if (unknown.Length == 0) return;
        string text = $"Unknown test: {string.Join(", ", unknown)}. '{program} --help' lists the tests.";
        if (unknown.Length == Tests.Count) Fail(text);
        else Warnings.Add("WARNING: " + text);
    }

    private bool Flag(string name, string program)
    {
        switch (name)
        {
            case "-q": Quiet = true; return true;
            case "--csv": Csv = true; return true;
            case "-l": Loop = true; return true;
            case "-I": Idle = true; return true;
            case "-e":
                Warnings.Add("WARNING: Option -e has no effect: the first error ends the test, because the results would be wrong.");
                return true;
            case "-x": LastFromInput = true; return true;
            case "-3": Resp3 = true; return true;
            case "--cluster": Cluster = true; return true;
            case "--enable-tracking": Tracking = true; return true;
            case "-v" or "--version":
                Message = $"redis-benchmark {Versions.Redis} (Hexad {Versions.Hexad}, {Build.OfProgram})";
                return true;
            case "--help": Message = BenchmarkUsage.Of(program); return true;
            default: return false;
        }
    }

    private bool Value(string name, string value)
    {
        switch (name)
        {
            case "-h": Host = value; return true;
            case "-s": SocketPath = value; return true;
            case "-a": Password = value; return true;
            case "--user": User = value; return true;
            case "-u": return Uri(value);
            case "-t":
                foreach (string test in value.Split(',', StringSplitOptions.RemoveEmptyEntries)) Tests.Add(test);
                return true;
        }

        if (!long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)) return false;
        switch (name)
        {
            case "-p":
                Port = (int)Math.Clamp(number, 0, 65535);
                return Port == number || Fail("Invalid server port.");
            case "-c": Clients = (int)Math.Clamp(number, 1, 100_000); return true;
            case "-n": Requests = Math.Max(1, number); return true;
            case "-d": DataSize = (int)Math.Clamp(number, 1, 1L << 30); return true;
            case "--dbnum" or "-dbnum": Database = (int)Math.Clamp(number, 0, int.MaxValue); return true;
            case "--threads":
                Threads = (int)Math.Clamp(number, 0, MaxThreads);
                if (number > MaxThreads) Warnings.Add($"WARNING: Too many threads, limiting threads to {MaxThreads}.");
                return true;
            case "-k": KeepAlive = number != 0; return true;
            case "-r": RandomRange = Math.Clamp(number, 0, 999_999_999_999); return true;
            case "-P": Pipeline = (int)Math.Clamp(number, 1, 100_000); return true;
            // As Redis: latencies always have three decimal places.
            case "--precision": return true;
            case "--seed": Seed = (ulong)number; return true;
            default: return false;
        }
    }

    private bool Uri(string text)
    {
        if (RedisUri.Parse(text, out RedisUri uri) is { } fault) return Fail(fault);
        _host = uri.Host ?? _host;
        _port = uri.Port ?? _port;
        User = uri.User ?? User;
        Password = uri.Password ?? Password;
        Database = uri.Database ?? Database;
        _tls.IsOn |= uri.UsesTls;
        return true;
    }

    private bool Fail(string message)
    {
        (Message, ExitCode) = (message, 1);
        return true;
    }

    private void Invalid(string name, string program)
    {
        ExitCode = 1;
        string usage = BenchmarkUsage.Of(program);
        Message = $"Invalid option \"{name}\" or option argument missing\n{OptionHint.Line(name, usage)}\n{usage}";
    }
}
