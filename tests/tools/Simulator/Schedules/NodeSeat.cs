using Hexad.Cluster;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Simulator.Checks;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Schedules;

/// <summary>A node's place, with what its configuration says: it stays the same however often its process starts.</summary>
public sealed class NodeSeat(int index, Machine machine, int port)
{
    public int Index { get; } = index;

    public Machine Machine { get; } = machine;

    public int Port { get; set; } = port;

    /// <summary>primary-port, which is open if the plan or one of its loads needs it.</summary>
    public int PrimaryPort => Port + 20_000;

    /// <summary>cluster-bus-secret.</summary>
    public string? BusSecret { get; set; }

    /// <summary>cluster-bus-accepted-secret.</summary>
    public string? AcceptedBusSecret { get; set; }

    /// <summary>cluster-durable-commit.</summary>
    public CommitQuorum Quorum { get; set; }

    /// <summary>damaged-files.</summary>
    public DamagedFiles DamagedFiles { get; set; }

    public string Name { get; init; } = $"n{index}";

    public string Folder { get; set; } = $"/data/{port}";

    public LogWatch Log { get; } = new(machine.Disk);

    /// <summary>The process that was started last.</summary>
    public Process? Process { get; set; }

    /// <summary>Whether it ought to run: the operator started it and did not stop it.</summary>
    public bool ShouldRun { get; set; }

    public Endpoint Address => new(Machine.Address, Port);

    public bool IsAlive => Process is { State: not ProcessState.Ended };

    public bool IsRunning => Process is { State: ProcessState.Running };

    /// <summary>Its view of the cluster; null when it does not run or has not loaded its files yet.</summary>
    public ClusterMachine? View => IsAlive ? ((ClusterOccupant)Process!.Occupant).Cluster : null;

    /// <summary>Its part in durable shards; null when it does not run or has not read its records yet.</summary>
    public ShardMachine? Shards => IsAlive ? Occupant.Shards : null;

    /// <summary>What the process that was started last contains.</summary>
    public ClusterOccupant Occupant => (ClusterOccupant)Process!.Occupant;

    public ReplicationStatus Replication => ((ClusterOccupant)Process!.Occupant).Replication;

    /// <summary>Deletes its dump and its append-only file.</summary>
    public void DeleteData()
    {
        foreach (string folder in (string[])[Folder, Folder + "/appendonlydir"])
        {
            foreach (string name in Machine.Disk.List(folder))
                if (name == "dump.rdb" || folder != Folder) Machine.Disk.Delete($"{folder}/{name}");
            Machine.Disk.SyncFolder(folder + "/");
        }
    }

    /// <summary>Its name and its present role.</summary>
    public override string ToString() => View is { } view ? $"{Name} ({(view.Myself.IsPrimary ? "primary" : "replica")})" : Name;
}
