using System.Collections.Generic;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Faults;

/// <summary>How far the operator of a cluster has come with <see cref="Upkeep"/>.</summary>
public sealed class UpkeepProgress(string? secret)
{
    public int AddressCount { get; set; }

    public int SecretCount { get; set; }

    /// <summary>The steps of the present change of the secret that are done, counted over all nodes.</summary>
    public int StepCount { get; set; }

    public string? OldSecret { get; set; } = secret;
}

/// <summary>
/// What an operator does to a cluster in the long run, whatever else goes wrong meanwhile: its nodes get other addresses, and its bus
/// another secret.
/// </summary>
public sealed class Upkeep(VirtualCluster cluster, SeededRandom random) : FaultSource(cluster, random)
{
    private UpkeepProgress Progress => Cluster.Upkeep;

    /// <summary>
    /// Some nodes, or all, stop, and start again with other addresses or ports, perhaps each other's. Machine 0 keeps its ports, and its
    /// address too if the nodes have no host names: that is the one that still leads to a member.
    /// </summary>
    public Mend Move()
    {
        bool keepsAddress = OneIn(3);
        var machines = new List<Machine>();
        for (int i = Cluster.Plan.HasHostNames && !keepsAddress ? 0 : 1; i < Cluster.Plan.Machines; i++) machines.Add(Cluster.Machines[i]);
        int most = keepsAddress || Cluster.Plan.CarefulOperator ? 1 : 1 + Random.Below(machines.Count);
        while (machines.Count > most) machines.RemoveAt(Random.Below(machines.Count));
        List<NodeSeat> seats = Cluster.Seats.FindAll(seat => machines.Contains(seat.Machine));
        if (keepsAddress && seats.Count > 1 && OneIn(2)) seats.RemoveAt(Random.Below(seats.Count));
        bool exchange = OneIn(2);
        bool kill = OneIn(2);
        Tell($"{(kill ? "SIGKILL" : "SIGTERM")} for {string.Join(", ", seats)}, to get other {(keepsAddress ? "ports" : "addresses")}");
        foreach (NodeSeat seat in seats)
        {
            seat.ShouldRun = false;
            if (kill) seat.Process!.Kill();
            else seat.Process!.Terminate();
        }

        return async () =>
        {
            await Until(() => !seats.Exists(seat => seat.IsRunning), 30 * Second);
            foreach (NodeSeat seat in seats) seat.Process!.Kill();
            if (keepsAddress) ChangePorts(seats, exchange);
            else ChangeAddresses(machines, exchange);
            Cluster.SeedsChanged();
            foreach (NodeSeat seat in seats) seat.ShouldRun = true;
            await Cluster.StartWhenReplaced();
        };
    }

    /// <summary>
    /// The three steps of docs/by-hand/cluster.md, one node after the other. Often the operator stops anywhere, and goes on the next
    /// time: nodes understand each other in each state between.
    /// </summary>
    public async Task<Mend?> ChangeSecret()
    {
        int last = 3 * Cluster.Seats.Count;
        int until = OneIn(3) ? last : Progress.StepCount + 1 + Random.Below(last - Progress.StepCount);
        Tell($"the operator does the steps {Progress.StepCount + 1} to {until} of {last} to change the secret of the bus");
        while (Progress.StepCount < until)
        {
            await Configure(Cluster.Seats[Progress.StepCount % Cluster.Seats.Count], Progress.StepCount / Cluster.Seats.Count);
            Progress.StepCount++;
            await Delay(OneIn(4) ? Random.Below(3 * Second) : Random.Below(Second / 10));
        }

        if (Progress.StepCount == last) (Progress.OldSecret, Progress.StepCount) = ($"secret {Progress.SecretCount++}", 0);
        return Cluster.StartWhenReplaced;
    }

    private void ChangePorts(List<NodeSeat> seats, bool exchange)
    {
        int first = seats[0].Port;
        for (int i = 0; i < seats.Count; i++)
            seats[i].Port = !exchange ? 8000 + ++Progress.AddressCount : i + 1 < seats.Count ? seats[i + 1].Port : first;
    }

    private void ChangeAddresses(List<Machine> machines, bool exchange)
    {
        var moves = new List<(Machine, string)>();
        for (int i = 0; i < machines.Count; i++)
            moves.Add((machines[i], exchange ? machines[(i + 1) % machines.Count].Address : $"10.0.2.{++Progress.AddressCount}"));
        World.Move(moves);
    }

    private async Task Configure(NodeSeat seat, int step)
    {
        string next = $"secret {Progress.SecretCount}";
        bool forgetsOld = Cluster.Plan.Bug == InjectedBug.OldSecretRefused;
        (seat.BusSecret, seat.AcceptedBusSecret) = step switch
        {
            0 => (Progress.OldSecret, forgetsOld ? null : next),
            1 => (next, forgetsOld ? null : Progress.OldSecret ?? "none"),
            _ => (next, null),
        };
        if (!seat.IsAlive) return;
        Load.Reply? reply = await Cluster.Operator.AskAsync(seat.Address, "CONFIG", "SET", "cluster-bus-secret", seat.BusSecret ?? "",
            "cluster-bus-accepted-secret", seat.AcceptedBusSecret ?? "");
        if (reply is { Sign: '+' }) return;

        // Nobody knows whether the node has taken it, or will. When it starts again, it reads its configuration.
        Tell($"{seat} does not answer, and is killed");
        seat.Process!.Kill();
    }
}
