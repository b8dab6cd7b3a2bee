using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// A cluster and the standbys that were made with its token. They have the same secrets, so that clients and tools work with either. Each
/// has the machines of the others among its facts: for a rotation, and to follow another machine when one dies.
/// </summary>
internal sealed class Regions(MachineDirectory machine) : IDisposable
{
    private const string Prefix = "region:";
    private const int LateMs = 10_000, ExchangeMs = 60_000;

    private readonly LocalNodes _nodes = new(machine);
    private long _nextExchangeMs;
    private int _exchangeCount;
    private string _exchangedServices = "";

    public void Dispose() => _nodes.Dispose();

    /// <summary>Makes the new cluster a standby, with the users and options of its source. False after an error, which is logged.</summary>
    public bool BecomeStandby(List<Endpoint> source, ClusterLog log, Action whileCopying)
    {
        (List<Endpoint> services, Endpoint clientPort) = Exchange(source, []);
        Endpoint[] firstNodes = [.. services.Select(static at => at with { Port = at.Port - MachineSettings.BusOffset + 1 })];
        Endpoint firstNode = firstNodes.FirstOrDefault(_nodes.HasLoaded, firstNodes[0]);
        _nodes.Call(machine.Nodes[0], "CLUSTER", "SETTINGS", "IMPORT", _nodes.Call(firstNode, "CLUSTER", "SETTINGS", "EXPORT").Text);
        _nodes.Call(machine.Nodes[0], "CONFIG", "SET", "maxmemory", $"{machine.Settings.NodeMemoryBytes}");
        // A standby must hold all that its source holds, so its backlog is never the larger one.
        Reply backlog = _nodes.Call(machine.Nodes[0], "CONFIG", "GET", "repl-backlog-size");
        if (machine.Settings.IsSingleShard
            && InfoFields.NumberIn(backlog.Find("repl-backlog-size")?.Text ?? "") > machine.Settings.BacklogBytes)
            _nodes.Call(machine.Nodes[0], "CONFIG", "SET", "repl-backlog-size", $"{machine.Settings.BacklogBytes}");
        StandbyCommand command = Standby(log);
        command.Copying += whileCopying;
        return command.Ensure(machine.Nodes[0], clientPort) == 0;
    }

    /// <summary>Keeps the lists of machines current, and lets a standby follow a machine that answers.</summary>
    public void Maintain(NodeSession node, ClusterLog log)
    {
        Dictionary<string, List<Endpoint>> others = Others(node.Facts.ReadCopy(Prefix));
        if (others.Count == 0) return;
        Reply reply = node.Call("CLUSTER", "STANDBY", "STATUS");
        List<Endpoint> own = Membership.ServicesIn(machine, node.Facts.ReadCopy(ClusterGoal.Entry));
        // A machine of this region may have got the former address of the source.
        bool lacksSource = StandbyStatus.Of(name => reply.Find(name)?.Text) is { IsStandby: true, LagMs: null or > LateMs } status
            && Endpoint.TryParse(status.Source, out Endpoint source)
            && (own.Exists(service => source == service with { Port = machine.Settings.TlsPort }) || !_nodes.Answers(source));
        string services = string.Join(' ', own);
        if (!lacksSource && Ambient.NowMs < _nextExchangeMs && services == _exchangedServices) return;
        (_nextExchangeMs, _exchangedServices) = (Ambient.NowMs + ExchangeMs, services);
        // One region at a time, so that a dead one does not hold the others up.
        Endpoint clientPort = ExchangeOrAdvise(others.Values.ElementAt(_exchangeCount++ % others.Count), [],
            "run 'hexad rotate secrets --forget-other-regions'").ClientPort;
        if (lacksSource) _ = Standby(log).Run(node.Node, clientPort);
    }

    /// <summary>Exchanges the lists of machines with a region that has moved; false if none answers at this address yet.</summary>
    public bool TryMeet(string address)
    {
        try
        {
            IEnumerable<Endpoint> known = Others(_nodes.Facts.ReadCopy(Prefix)).Values.SelectMany(static services => services);
            Exchange([.. known.Select(service => service with { Host = address }).Distinct()], []);
            return true;
        }
        catch (Exception e) when (e is MachineException or FactsException)
        {
            return false;
        }
    }

    /// <summary>The services of the machines of all regions. It fails unless each region answers.</summary>
    public List<Endpoint> AllServices()
    {
        Dictionary<string, List<Endpoint>> known = Others(_nodes.Facts.Read(Prefix));
        List<Endpoint> all = OwnServices();
        List<string> asked = [machine.Settings.Cluster];
        while (known.Keys.Except(asked).FirstOrDefault() is { } cluster)
        {
            asked.Add(cluster);
            all.AddRange(ExchangeOrAdvise(known[cluster], known, "add --forget-other-regions").Services);
        }

        return all;
    }

    /// <summary>The addresses of the other regions' machines, from a node's copy of the facts.</summary>
    public static string[] OtherAddresses(ClusterFacts facts) =>
        [.. Others(facts.ReadCopy(Prefix)).Values.SelectMany(static services => services).Select(static service => service.Host)];

    /// <summary>Removes the other regions, and the registrations of standbys. A standby that still runs registers again.</summary>
    public static void Forget(Func<string[], Reply> call)
    {
        var facts = new ClusterFacts(call);
        foreach (string entry in facts.Read(Prefix).Keys) facts.Update(entry, static _ => null);
        foreach (RegisteredReader reader in RegisteredReader.AllOf(new InfoFields(call(["INFO", "facts"]).Text)))
            if (!reader.IsBackup) call(["CLUSTER", "READERS", "REMOVE", reader.Id]);
    }

    /// <summary>Stores another region. Returns this one's name, machines and client port, and the regions that it knows.</summary>
    public string[] Answer(string cluster, string services)
    {
        if (cluster == machine.Settings.Cluster) throw new MachineException($"{machine.Settings.Address} is in the caller's own region.");
        Store(cluster, services);
        string host = machine.Certificates.AreOwn ? ClientAccess.HostOf(machine) : machine.Settings.Address;
        return [machine.Settings.Cluster, string.Join(' ', OwnServices()), $"{machine.ClientPort with { Host = host }}",
            .. _nodes.Facts.Read(Prefix).Select(static region => $"{region.Key[Prefix.Length..]} {region.Value}")];
    }

    private static Dictionary<string, List<Endpoint>> Others(Dictionary<string, string> facts) =>
        facts.ToDictionary(static region => region.Key[Prefix.Length..], static region => Peers.Endpoints(region.Value.Split(' ')));

    private (List<Endpoint> Services, Endpoint ClientPort) Exchange(List<Endpoint> region, Dictionary<string, List<Endpoint>> known)
    {
        if (Peers.CallAny(machine, region, "REGION", machine.Settings.Cluster, string.Join(' ', OwnServices())).Reply
            is not [var cluster, var services, var clientPort, .. var further])
            throw new MachineException("The other region has sent an unknown reply.");
        Store(cluster, services);
        foreach (string[] words in further.Select(static text => text.Split(' '))) known.TryAdd(words[0], Peers.Endpoints(words[1..]));
        return (Peers.Endpoints(services.Split(' ')), Peers.Endpoints([clientPort])[0]);
    }

    private (List<Endpoint> Services, Endpoint ClientPort) ExchangeOrAdvise(
        List<Endpoint> region, Dictionary<string, List<Endpoint>> known, string advice)
    {
        try
        {
            return Exchange(region, known);
        }
        catch (MachineException e)
        {
            throw new MachineException($"{e.Message} If that whole region is gone for good, {advice}.");
        }
    }

    private void Store(string cluster, string services)
    {
        string sorted = string.Join(' ', Peers.Endpoints(services.Split(' ').Order(StringComparer.Ordinal)));
        if (_nodes.Facts.Get(Prefix + cluster) != sorted) _nodes.Facts.Update(Prefix + cluster, _ => sorted);
    }

    private List<Endpoint> OwnServices() => Membership.ServicesIn(machine, _nodes.Facts.Read(ClusterGoal.Entry));

    private StandbyCommand Standby(ClusterLog log) =>
        new(new ClusterRequest { Command = "standby", Credentials = machine.Login, Yes = true }, log);
}
