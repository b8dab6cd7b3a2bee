using System;
using System.Collections.Generic;
using System.Threading.Tasks;
using Hexad.Simulator.Virtual;
using Hexad.Traffic;
using Hexad.Traffic.Comparing;

namespace Hexad.Simulator.Load;

/// <summary>The clients of a cluster. Requests are what a run pays for, so they are dense only while something happens.</summary>
public sealed class VirtualLoad(World world, Workload workload, Renames renames)
{
    private readonly List<VirtualClient> _clients = [];
    private long _hurryUntilUs;

    public Workload Workload { get; } = workload;

    public Renames Renames => renames;

    /// <summary>The addresses at which clients look for a slot.</summary>
    public List<string> Seeds { get; } = [];

    /// <summary>How many times longer the pauses between requests are while the clients do not hurry.</summary>
    public int Slowdown { get; set; } = 1;

    /// <summary>Whether the clients send at full speed.</summary>
    public bool IsHurrying => world.NowUs < _hurryUntilUs;

    public void AddClient(Machine machine, ClientRole role = ClientRole.Usual) =>
        AddClient(machine, transport => new LoadClient(Workload, transport, Seeds, world.ChanceOfClients.Next()) { Role = role });

    /// <summary>Calls <paramref name="step"/> at about this interval while the clients hurry, and less often otherwise.</summary>
    public void Every(long us, Action step) => world.At(world.NowUs + us, new Pace(world, this, us, step), 0);

    /// <summary>Makes the clients send at full speed for a duration.</summary>
    public void Hurry(long us)
    {
        _hurryUntilUs = Math.Max(_hurryUntilUs, world.NowUs + us);
        foreach (VirtualClient client in _clients) client.Reschedule();
    }

    /// <summary>Reads every key. Returns what has kept the clients from it, or null.</summary>
    public async Task<string?> Audit(long withinUs)
    {
        Workload.BeginAudit(everything: true);
        Hurry(0);
        if (await world.Timeline.Until(() => !Workload.IsAuditing, withinUs)) return null;
        return $"{Workload.Unread.Count} keys cannot be read, such as {Workload.Unread[0]}\n    {string.Join("\n    ", _clients)}";
    }

    internal VirtualClient AddClient(Machine machine, Func<ITransport, IClient> makeClient)
    {
        _clients.Add(new VirtualClient(machine, this, makeClient));
        return _clients[^1];
    }

    /// <summary>When a client goes on that wants to at a time. Timeouts stay as they are.</summary>
    internal long Stretch(long wakeAtUs)
    {
        long pauseUs = wakeAtUs - world.NowUs;
        bool isStretched = pauseUs > 1 && pauseUs <= Workload.Options.PauseUs && world.NowUs >= _hurryUntilUs && !Workload.IsAuditing;
        return isStretched ? world.NowUs + pauseUs * Slowdown : wakeAtUs;
    }

    private sealed class Pace(World world, VirtualLoad load, long us, Action step) : IScheduled
    {
        public void Fire(int kind, long argument)
        {
            if (!load.Workload.IsPaused && (load.IsHurrying || argument % load.Slowdown == 0)) step();
            world.At(world.NowUs + 1 + world.ChanceOfClients.Below(2 * us), this, 0, argument + 1);
        }
    }
}
