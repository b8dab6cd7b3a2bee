using System;
using System.IO;
using System.Text;
using Hexad.Core;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>How Linux schedules the workers.</summary>
public sealed class WorkerPriorityTests
{
    private const int UsualPolicy = 0, BatchPolicy = 3;

    [Theory]
    [InlineData(Worker.Compute, true)]
    [InlineData(Worker.Snapshot, true)]
    [InlineData(Worker.Log, false)]
    [InlineData(Worker.Records, false)]
    [InlineData(Worker.Memory, false)]
    public void Only_the_workers_of_snapshots_give_way_and_none_under_a_filter_of_system_calls(Worker worker, bool givesWay)
    {
        (int policy, int nice) = OfThisThread();
        bool mayChange = Platform.IsNative && policy == UsualPolicy && File.ReadAllText("/proc/self/status").Contains("Seccomp:\t0");
        using ScriptedNode node = new ScriptedNode("epoll").Start();
        var probe = new Probe { Worker = worker };
        node.Do(n => n.Host.Submit(probe));
        Assert.StartsWith("done", node.Next());
        Assert.Equal(givesWay && mayChange ? (BatchPolicy, Math.Min(19, nice + 10)) : (policy, nice), probe.Result);
    }

    // The fields 41 and 19 of proc_pid_stat(5). The third follows the name.
    private static (int Policy, int Nice) OfThisThread()
    {
        string[] fields = File.ReadAllText("/proc/thread-self/stat", Encoding.ASCII).Split(") ")[^1].Split(' ');
        return (int.Parse(fields[41 - 3]), int.Parse(fields[19 - 3]));
    }

    private sealed class Probe : Computation
    {
        public (int Policy, int Nice) Result { get; private set; }

        public override void Run() => Result = OfThisThread();
    }
}
