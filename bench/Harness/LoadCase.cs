using System;
using System.Collections.Generic;
using System.Diagnostics;
using IPAddress = System.Net.IPAddress;

using Hexad.Benchmark;
using Hexad.Client;
using Hexad.Host.Sockets;

namespace Hexad.Harness;

/// <summary>A load: the test, the number of connections, and the requests per pipeline.</summary>
public sealed record LoadCase(string Name, string Test, int Connections, int Pipeline, long Requests);

/// <summary>The result of a run.</summary>
public sealed record LoadSample(
    string Case, string Server, int Pair, double CpuUsPerRequest, double PerSecond, double P50Ms, double GeneratorUse);

/// <summary>Runs a case against a server. This process generates the load, and is pinned to a core of its own.</summary>
public static class LoadRun
{
    private const int ValueBytes = 32;

    /// <summary>The number of keys.</summary>
    public const long Keys = 1_000_000;

    /// <summary>Runs the case. Each connection sends the command <paramref name="first"/> before the load, unless it is empty.</summary>
    public static LoadSample Run(LoadCase load, ServerUnderTest server, int pair, string first)
    {
        TypeTest? type = TypeLoad.Of(load.Test);
        type?.Before?.Invoke(server);
        server.AwaitFreed();
        BenchmarkArguments arguments = BenchmarkArguments.Parse(
            "", ["-c", load.Connections.ToString(), "-P", load.Pipeline.ToString(), "-r", (type?.Range ?? Keys).ToString(), "-n",
            load.Requests.ToString(), .. server.TlsPort == 0 ? (string[])[] : ["--tls", "--insecure"]], static _ => null);
        int port = server.TlsPort == 0 ? server.Port : server.TlsPort;
        var value = new byte[ValueBytes];
        value.AsSpan().Fill((byte)'x');
        Workload workload = type?.Workload ?? Workload.Standard(new HashSet<string> { load.Test }, value, cluster: false)[^1];
        var endpoint = new Endpoint("127.0.0.1", port);
        LoadTarget[] targets = [new LoadTarget(SocketAddress.Tcp(IPAddress.Loopback, port), endpoint, [])];
        var share = new LoadShare(load.Connections, load.Requests, (ulong)pair + 1);
        LoadPreamble preamble = first.Length == 0 ? new([], 0) : new(System.Text.Encoding.ASCII.GetBytes(first + "\r\n"), 1);
        var thread = new LoadThread(arguments, workload, targets, preamble, null, share);
        using Process self = Process.GetCurrentProcess();
        TimeSpan ownBefore = self.TotalProcessorTime;
        double cpuBefore = server.CpuSeconds();
        long start = Stopwatch.GetTimestamp();
        thread.Run();
        double seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        double cpu = server.CpuSeconds() - cpuBefore;
        self.Refresh();
        double own = (self.TotalProcessorTime - ownBefore).TotalSeconds;
        if (thread.Failure is not null) throw new InvalidOperationException($"{load.Name} on {server.Command.Name}: {thread.Failure}");
        return new LoadSample(load.Name, server.Command.Name, pair, cpu * 1e6 / thread.Completed, thread.Completed / seconds,
            thread.Latencies.PercentileUs(50) / 1000.0, own / seconds);
    }

    /// <summary>Stores every key once, so that reads find them, and the memory per key can be computed.</summary>
    public static void Fill(ServerUnderTest server, long keys)
    {
        const int Batch = 500;
        using Client.Connection connection = server.Connect();
        byte[] request = System.Text.Encoding.ASCII.GetBytes(
            $"*3\r\n$3\r\nSET\r\n$16\r\nkey:000000000000\r\n${ValueBytes}\r\n{new string('x', ValueBytes)}\r\n");
        int digits = request.AsSpan().IndexOf("key:"u8) + 4;
        for (long i = 0; i < keys;)
        {
            int sent = 0;
            for (; sent < Batch && i < keys; sent++, i++)
            {
                Workload.PutNumber(request, digits, i);
                connection.Raw(request);
            }

            for (; sent > 0; sent--)
                if (connection.Read().IsError) throw new InvalidOperationException("a key could not be stored");
        }
    }
}
