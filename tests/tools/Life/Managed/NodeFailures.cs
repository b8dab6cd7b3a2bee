using System;
using System.Linq;
using Hexad.Client;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

/// <summary>What strikes one node of a server, whose other nodes must go on.</summary>
internal static class NodeFailures
{
    /// <summary>The node crashes up to four times, each soon after the service has started it again.</summary>
    public static void FailingNode(ServerStrike at)
    {
        string folder = $"{Server.Root}/node-{1 + at.Dice.Below(at.Server.NodeCount)}";
        Process? Running() => at.Server.Service?.Nodes.Find(node => node.Folder == folder && node.State != ProcessState.Ended);

        for (int left = 1 + at.Dice.Below(4); left > 0; left--)
        {
            at.Cluster.IsDisturbed = true;
            Running()?.Kill();
            ManagedLife.AwaitRepair(() => Running() is not null || at.Server.Service is null ? null : $"{folder} is not started again");
            Ambient.Sleep(at.Dice.Between(1, 3000));
        }
    }

    public static void NodeShutdown(ServerStrike at)
    {
        VirtualTool? service = at.Server.Service;
        at.Cluster.IsDisturbed = true;
        at.Life.Call(at.Dice.Of(at.Server.Nodes), "SHUTDOWN");
        at.Until(() =>
        {
            if (at.Server.Ordinal is not null) at.Server.RestartContainerOnceEnded();
            else if (service is { HasEnded: false }) at.Life.Operator.Type(at.Server, "service start");
        });
    }

    public static void FlipBit(ManagedLife life) => Damage(life, file => file.Flip(file.DrawBit(life.Dice)));

    public static void DeleteFile(ManagedLife life) => Damage(life, static file => file.Disk.Delete(file.Path));

    // While all copies are in sync, so that it is never the last one. A further fault may strike during the repair.
    private static void Damage(ManagedLife life, Action<StoredFile> damage)
    {
        life.ComeToRest();
        Region region = life.AnyRegion;
        Server server = life.Dice.Of(region.Members);
        life.Outages.Allow(Impact.Failover, region);
        using (server.CutPower())
        {
            var file = StoredFile.Draw(life.Dice, StoredFile.AllOn(server.Hardware.Disk).Where(static each => each.IsOfNode));
            life.Tell($"It strikes {file.Path} on {server}");
            damage(file);
        }

        if (life.Episode.HasFaults) life.StrikeSoon(life.Dice.Of(region.Members), withinMs: 10_000);
        life.Episode.AwaitFaults();
        ManagedLife.AwaitRepair(() => life.Operator.Examine(region, followsAdvice: false).FirstOrDefault()?.Problem);
    }
}
