using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.SeriesBench;

/// <summary>A server with time series, and a connection to it.</summary>
internal sealed class SeriesServer : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hexad-series");

    public SeriesServer(string[] program, params string[] options)
    {
        Process = ServerProcess.At(
            program, _folder.FullName, "127.0.0.1", FreePorts.Take(), ["--save", "", "--repl-diskless-sync-delay", "0", .. options]);
        Process.Start();
        Process.AwaitAnswer();
        Connection = Connection.Open(Process.Endpoint);
    }

    public ServerProcess Process { get; }

    public Connection Connection { get; }

    public double CpuSeconds => Info("used_cpu_user", "cpu") + Info("used_cpu_sys", "cpu");

    public double UsedBytes => Info("used_memory", "memory");

    /// <summary>Sends calls in pipelines, on a connection that is closed afterwards.</summary>
    public void Send(IEnumerable<string> calls, int depth = 64)
    {
        using var connection = Connection.Open(Process.Endpoint);
        foreach (string[] batch in calls.Chunk(depth))
        {
            foreach (string call in batch) connection.Write(call.Split(' '));
            connection.Flush();
            foreach (string call in batch)
            {
                Reply reply = connection.Read();
                if (reply.IsError || reply is { IsAggregate: true, Elements: [] or [{ IsError: true }, ..] })
                    throw new InvalidOperationException($"{call} has failed or found nothing: {reply.Text}");
            }
        }
    }

    public void Dispose()
    {
        Connection.Dispose();
        Process.Dispose();
        _folder.Delete(recursive: true);
    }

    private double Info(string field, string section) => double.Parse(
        Connection.Call("INFO", section).Text.Split("\r\n").First(line => line.StartsWith(field + ":", StringComparison.Ordinal))
            .Split(':')[1],
        CultureInfo.InvariantCulture);
}
