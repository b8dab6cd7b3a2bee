using System;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Client;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>Runs a <see cref="NodeKeeper"/> for each node of a machine, and decides what concerns their whole process.</summary>
internal sealed class NodeSupervisor(MachineDirectory machine, INodeLauncher launcher, Action<string> log)
{
    private const int StopAgainMs = 30_000;

    private NodeKeeper[] _keepers = [];
    private int _isReadyReported;

    /// <summary>Runs until a signal, or until all nodes have got SHUTDOWN. Returns the exit code.</summary>
    public int Run()
    {
        _keepers = [.. machine.Nodes.Select((_, index) => new NodeKeeper(machine, index, launcher, log, Review))];
        Task[] threads = [.. _keepers.Select(static keeper => Ambient.Spawn(keeper.Run))];
        launcher.WaitForStop(Timeout.Infinite);
        using IDisposable? intent = StopIntent.Declare(machine);
        foreach (Task thread in threads) Ambient.Wait(thread);
        return _keepers.Max(static keeper => keeper.ExitCode);
    }

    /// <summary>Returns when the present run of each node has ended.</summary>
    public void RestartAll()
    {
        ILaunchedNode?[] stopping = Array.ConvertAll(_keepers, static keeper => keeper.RequestRestart());
        foreach (ILaunchedNode node in stopping.OfType<ILaunchedNode>())
        {
            // A node that cannot save its data goes on running.
            while (node.WaitForExit(StopAgainMs) is null) node.RequestStop();
        }
    }

    private void Review()
    {
        if (Array.TrueForAll(_keepers, static keeper => keeper.IsShutDown)) launcher.StopAll();
        bool isStartOver = Array.TrueForAll(_keepers, static keeper => keeper.IsFirstStartOver);
        if (isStartOver && Interlocked.Exchange(ref _isReadyReported, 1) == 0) launcher.ReportReady();
    }
}
