using System;
using System.Linq;
using System.Text;
using Hexad.Options;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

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

/// <summary>Starts the nodes of a <see cref="VirtualWorld"/>, which checks each of their steps.</summary>
internal static class VirtualNode
{
    public static NodeOptions Load(ConfigSources sources)
    {
        var loader = ConfigLoader.Load(sources);
        return loader.Error is null ? loader.Options : throw new InvalidOperationException(loader.Error);
    }

    public static Process Start(Simulator.Virtual.Machine machine, string folder, NodeOptions options)
    {
        int port = options.Port == 0 ? options.TlsPort : options.Port;
        string name = port == Machine.Port ? machine.Address : $"{machine.Address}:{port}";
        return new Process(machine.World, machine, name, folder, (process, seed) => new HexadOccupant(process, seed, options));
    }
}
