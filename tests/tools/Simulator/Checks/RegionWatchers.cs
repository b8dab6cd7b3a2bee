using System;
using Hexad.Core;
using Hexad.Serving.Seam;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Hexad.Wire.Bus;

namespace Hexad.Simulator.Checks;

/// <summary>In a world with two clusters, shows each process to the inspector of its own.</summary>
internal sealed class RegionWatchers(VirtualCluster first, VirtualCluster second) : IWatcher
{
    public void Stepped(Process process) => Of(process).Stepped(process);

    public void BusMessageSent(Process from, Socket socket, in BusPacket packet, NodeId sender) =>
        Of(from).BusMessageSent(from, socket, packet, sender);

    public void BusMessageCame(Process to, Link link, in BusPacket packet, NodeId sender) =>
        Of(to).BusMessageCame(to, link, packet, sender);

    public void BusMessageUnreadable(Process process, bool outgoing) => Of(process).BusMessageUnreadable(process, outgoing);

    public void Ending(Process process) => Of(process).Ending(process);

    public void NodeThrew(Process process, Exception thrown) => Of(process).NodeThrew(process, thrown);

    private IWatcher Of(Process process) => (process.Machine.Index < first.Region.Count ? first : second).Inspector;
}
