using System;
using System.Linq;
using System.Text;
using Hexad.Engine;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Simulator.Virtual;
using Hexad.Wire;

namespace Hexad.Life;

internal sealed class VirtualMachine(Simulator.Virtual.Machine machine) : Machine(machine.Address)
{
    private Process? _process;
    private int _installations;

    public Simulator.Virtual.Machine Simulated => machine;

    public override bool IsRunning => _process is { State: not ProcessState.Ended };

    public override string Log => string.Join('\n', _process!.LastLog.TakeLast(10));

    public override string Folder => $"/data/{Host}-{_installations}";

    protected override string Ports => $"port {Port}";

    public override void SetDiskFull(bool isFull) => machine.Disk.CapacityBytes = isFull ? machine.Disk.UsedBytes : long.MaxValue;

    public override void StepClock(int seconds) => machine.StepWallClock(seconds * 1_000_000L);

    public override string[] List(string folder) => machine.Disk.List($"{Folder}/{folder}");

    public override byte[]? Read(string path) => machine.Disk.Peek($"{Folder}/{path}");

    public override void Write(string path, byte[] content) => machine.Disk.Place($"{Folder}/{path}", content);

    public override void Delete(string path) => machine.Disk.Delete($"{Folder}/{path}");

    protected override void Erase() => _installations++;

    protected override void Launch()
    {
        if (!machine.IsOn) machine.SwitchOn();
        _process = VirtualNode.Start(machine, Folder, VirtualNode.Load(new ConfigSources
        {
            Path = $"{Folder}/hexad.conf",
            Read = path => [new ConfigFileText(path, Encoding.UTF8.GetString(machine.Disk.Peek(path)!), null)],
        }));
    }

    protected override void Deliver(NodeSignal signal)
    {
        Action deliver = signal switch
        {
            NodeSignal.Terminate => _process!.Terminate,
            NodeSignal.Kill => _process!.Kill,
            NodeSignal.Pause => _process!.Pause,
            NodeSignal.Resume => _process!.Resume,
            _ => machine.PowerFailure,
        };
        deliver();
    }
}

/// <summary>A node of which the test sees only what its users see.</summary>
internal sealed class VirtualNode(Node node) : Occupant
{
    public override INode Node => node;

    public override SegmentPool Segments => node.State.Segments;

    public static NodeOptions Load(ConfigSources sources)
    {
        var loader = ConfigLoader.Load(sources);
        return loader.Error is null ? loader.Options : throw new InvalidOperationException(loader.Error);
    }

    public static Process Start(Simulator.Virtual.Machine machine, string folder, NodeOptions options) =>
        new(machine.World, machine, machine.Address, folder, (process, seed) => new VirtualNode(new Node(options, process, seed)));

    public override void Free() => node.Dispose();
}
