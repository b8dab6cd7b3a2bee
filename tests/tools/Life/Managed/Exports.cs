using System;
using Hexad.Client;

namespace Hexad.Life;

/// <summary><c>hexad export</c> to one server, while the application writes.</summary>
internal static class Exports
{
    /// <summary>The network of the targets, which have the cluster's password and no TLS.</summary>
    public const string Network = "10.97.";

    private const int StartMs = 100, HostsPerBlock = 250;

    /// <summary>The target gets each write that was acknowledged before, and each transaction whole or not at all.</summary>
    public static void ExportToServer(ManagedLife life)
    {
        int number = life.Simulator.World.Machines.Count;
        Machine target = life.Simulator.AddMachine($"{Network}{number / HostsPerBlock}.{1 + (number % HostsPerBlock)}", balancer: "");
        target.Install($"requirepass {life.Password}\nsave \"\"");
        Ambient.Sleep(StartMs);
        long beforeMs = Ambient.UnixMs - life.Ledger.ClockErrorMs;
        life.Operator.Achieve(() => life.Source.Any, () =>
        {
            // An earlier attempt may have left keys that the application has deleted since.
            life.Insist(target.Endpoint, "FLUSHALL");
            return $"export redis://:{Uri.EscapeDataString(life.Password)}@{target} --replace --snapshot";
        });
        string? fault = life.Ledger.Judge(Contents.Of(life, target.Endpoint), write => write.AcknowledgedMs < beforeMs);
        ClusterLife.Require(fault is null, Rule.NoFalseOk, $"the export {fault}");
        target.Send(NodeSignal.Kill);
    }
}
