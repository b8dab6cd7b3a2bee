using System;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench.Growth;

/// <summary>
/// Watches a node during an operation: the peak of its resident memory, and the longest wait of a client that asks every 3 ms.
///
/// A wait is the CPU time of the node's loop from when a request has been sent (by /proc) until the node executes it (by its reply). So
/// it does not count the time for which the machine runs other processes, or this one.
/// </summary>
internal sealed class Meter : IDisposable
{
    private readonly Connection _connection;
    private readonly ServerProcess _node;
    private readonly string _loop;
    private readonly long _residentBefore;
    private readonly Task<double> _longestWait;
    private volatile bool _isOver;

    public Meter(ServerProcess node)
    {
        _connection = Connection.Open(node.Endpoint);
        _node = node;
        double loopMs = LoopMsOf(_connection.Call("INFO", "cpu"));
        _loop = Directory.GetDirectories($"/proc/{node.ProcessId}/task").MinBy(thread => Math.Abs(CpuMsOf(thread) - loopMs))!;
        // Resets the peak.
        File.WriteAllText($"/proc/{node.ProcessId}/clear_refs", "5");
        _residentBefore = node.StatusBytes("VmRSS");
        _longestWait = Task.Factory.StartNew(Probe, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>Ends the measurement. Returns by how much the resident memory grew at most, and the longest wait.</summary>
    public (long GrownBytes, double WaitMs) End()
    {
        _isOver = true;
        return (_node.StatusBytes("VmHWM") - _residentBefore, _longestWait.GetAwaiter().GetResult());
    }

    public void Dispose()
    {
        _isOver = true;
        _connection.Dispose();
    }

    private double Probe()
    {
        double longest = 0;
        for (; !_isOver; Thread.Sleep(3))
        {
            _connection.Write("INFO", "cpu");
            _connection.Flush();
            double sentAt = CpuMsOf(_loop);
            longest = Math.Max(longest, LoopMsOf(_connection.Read()) - sentAt);
        }

        return longest;
    }

    private static double CpuMsOf(string thread) => Number(File.ReadAllText(thread + "/schedstat").Split(' ')[0]) / 1e6;

    private static double LoopMsOf(Reply info) =>
        1000 * ((string[])["sys", "user"]).Sum(kind => Number(ServerProcess.FieldOf(info.Text, $"used_cpu_{kind}_main_thread")));

    private static double Number(string text) => double.Parse(text, CultureInfo.InvariantCulture);
}
