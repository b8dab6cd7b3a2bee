using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading;

namespace Hexad.Life;

/// <summary>A machine of a managed cluster. Each of its nodes has a <see cref="Machine"/> of the test, as has its manager.</summary>
internal sealed class Server(ClusterLife life, string name, Machine[] nodes, Machine managerHost)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<ITool, int> _toldLengths = [];
    private ITool? _manager;

    public Machine[] Nodes => nodes;

    /// <summary>What a partition cuts off together.</summary>
    public Machine[] Hosts => [.. nodes, managerHost];

    public string Addresses => string.Join(' ', nodes.Select(static node => node.Endpoint));

    /// <summary>Starts what should run and does not.</summary>
    public void Start()
    {
        Array.ForEach(nodes, static node => node.Start());
        if (nodes[0].IsEnabled && _manager is not { ExitCode: null }) StartManager();
    }

    /// <summary>The former manager, if there is one, goes on.</summary>
    public void StartManager()
    {
        lock (_lock)
        {
            _manager = life.World.StartTool([.. life.Operator.Login("operator"), .. $"--cluster manage {Addresses}".Split(' ')], "");
            _toldLengths[_manager] = 0;
            if (_manager is not VirtualTool tool) return;
            tool.Machine = ((VirtualMachine)managerHost).Simulated;
            tool.BeforeSend = (node, command) => life.Fleet!.LateSteps.Hold(this, tool, node, command);
        }
    }

    public void KillManager() => _manager?.Kill();

    public void Send(NodeSignal signal)
    {
        if (signal is NodeSignal.Pause or NodeSignal.Resume) _manager?.SetPaused(signal == NodeSignal.Pause);
        else KillManager();
        Array.ForEach(nodes, node => node.Send(signal));
    }

    /// <summary>What its managers have printed since the last call.</summary>
    public string TakeOutput()
    {
        lock (_lock)
        {
            string news = "";
            foreach ((ITool tool, int told) in _toldLengths.ToArray())
            {
                string output = tool.Output;
                (news, _toldLengths[tool]) = (news + output[told..], output.Length);
            }

            return news;
        }
    }

    public override string ToString() => name;
}
