using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench;

/// <summary>A running server, and a connection to it for calls that must succeed.</summary>
internal class MeasuredServer : IDisposable
{
    private const int UsualDepth = 16;

    public MeasuredServer(string[] program, params string[] options)
    {
        Process = ServerProcess.Started(program, options);
        Connection = Connection.Open(Process.Endpoint);
    }

    public ServerProcess Process { get; }

    public Connection Connection { get; private set; }

    public int Port => Process.Port;

    /// <summary>The CPU time of all threads so far.</summary>
    public double CpuSeconds => Info("used_cpu_user") + Info("used_cpu_sys");

    /// <summary>Splits a line at its spaces.</summary>
    public static byte[][] Words(string line) => Array.ConvertAll(line.Split(' '), Encoding.UTF8.GetBytes);

    /// <summary>A number from the sections "cpu" and "memory" of INFO.</summary>
    public double Info(string field) => double.Parse(ServerProcess.FieldOf(Call("INFO", "cpu", "memory").Text, field));

    public Reply Call(params string[] words) => Checked(Connection.Call(words));

    public Reply Call(byte[][] words) => Checked(Connection.Call(words));

    public List<Reply> Send(IEnumerable<string[]> calls) =>
        Send(calls.Select(static call => Array.ConvertAll(call, Encoding.UTF8.GetBytes)));

    /// <summary>Sends calls in pipelines.</summary>
    public List<Reply> Send(IEnumerable<byte[][]> calls, int depth = UsualDepth)
    {
        var replies = new List<Reply>();
        foreach (byte[][][] pipeline in calls.Chunk(depth))
        {
            foreach (byte[][] call in pipeline) Connection.Write(call);
            Connection.Flush();
            foreach (byte[][] _ in pipeline) replies.Add(Checked(Connection.Read()));
        }

        return replies;
    }

    public void SaveAndRestart()
    {
        Call("SAVE");
        Connection.Dispose();
        Process.Stop();
        Process.Start();
        Process.AwaitAnswer();
        Connection = Connection.Open(Process.Endpoint);
    }

    public void Dispose()
    {
        Connection.Dispose();
        Process.Dispose();
    }

    private Reply Checked(Reply reply) => reply.IsError ? throw new InvalidOperationException($"{Process.Address}: {reply.Text}") : reply;
}
