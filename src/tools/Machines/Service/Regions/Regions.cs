using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>
/// A cluster and the standbys that were made with its token. They have the same secrets, so that clients and tools work with either. Each
/// has the machines of the others among its facts: for a rotation, and to follow another machine when one dies.
/// </summary>
internal sealed class Regions(MachineDirectory machine) : IDisposable
{
    // A standby asks for changes several times a second.
    private const int SilentReaderMs = 10_000;

    private readonly LocalNodes _nodes = new(machine);
    private readonly NodeSession _node = new(machine, machine.Nodes);
    private RegionMaintenance? _upkeep;

    /// <summary>The address at which another region follows this machine.</summary>
    public Endpoint ClientPort =>
        machine.ClientPort with { Host = machine.Certificates.AreOwn ? machine.Certificates.ClientHost : machine.Settings.Address };

    public void Dispose()
    {
        _upkeep?.Dispose();
        _node.Dispose();
        _nodes.Dispose();
    }

    /// <summary>Makes the new cluster a standby, with the users and options of its source. Returns null, or the error.</summary>
    public ClusterError? BecomeStandby(List<Endpoint> source, ClusterLog log, Action whileCopying)
    {
        (List<Endpoint> services, Endpoint clientPort) = Exchange(source, []);
        Endpoint[] firstNodes = [.. services.Select(static at => at with { Port = at.Port - MachineSettings.BusOffset + 1 })];
        Endpoint firstNode = firstNodes.FirstOrDefault(_nodes.HasLoaded, firstNodes[0]);
        byte[] settings = SettingsFrom(firstNode);
        _nodes.Call(machine.Nodes[0], "CLUSTER", "SETTINGS", "IMPORT", LosslessUtf8.GetString(settings));
        TakenDefaults.Mark(_nodes.Facts, settings);
        Dictionary<string, ListedUser> users = UserBaseline.UsersIn(_nodes.Call(machine.Nodes[0], "ACL", "LIST"));
        string baseline = new UserBaseline(machine.Settings.StandbyOf, Generation: 1, users).Encode();
        _nodes.Facts.Update(UserBaseline.Entry, _ => baseline);
        return Procedures.BecomeStandby(machine.Nodes[0], clientPort, machine.Login, log, whileCopying);
    }

    /// <summary>One round of the <see cref="RegionMaintenance"/>.</summary>
    public void Maintain(ClusterLog log) => (_upkeep ??= new RegionMaintenance(machine, this, _nodes)).Run(_node, log);

    /// <summary>Exchanges the lists of machines with a region that has moved; false if none answers at this address yet.</summary>
    public bool TryMeet(string address)
    {
        try
        {
            IEnumerable<Endpoint> known = KnownRegion.AllIn(_nodes.Facts).SelectMany(static region => region.Services);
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
        Dictionary<string, string> entries = _nodes.Facts.Read(KnownRegion.AllEntries);
        Dictionary<string, KnownRegion> known = KnownRegion.AllIn(entries).ToDictionary(static region => region.Id);
        List<Endpoint> all = OwnServices();
        List<string> done = [machine.Settings.Cluster, .. KnownRegion.IdsUnder(KnownRegion.ForgottenPrefix, entries)];
        while (known.Keys.Except(done).FirstOrDefault() is { } cluster)
        {
            done.Add(cluster);
            all.AddRange(ExchangeOrAdvise(known[cluster], known));
        }

        return all;
    }

    /// <summary>The addresses of the other regions' machines, from a node's copy of the facts.</summary>
    public static string[] OtherAddresses(ClusterFacts facts) =>
        [.. KnownRegion.AllIn(facts).SelectMany(static region => region.Services).Select(static service => service.Host)];

    /// <summary>Removes the other regions, and the registrations of standbys. A standby that still runs registers again.</summary>
    public static void Forget(Func<string[], Reply> call)
    {
        var facts = new ClusterFacts(call);
        foreach (string entry in facts.Read(KnownRegion.Prefix).Keys) facts.Update(entry, static _ => null);
        foreach (RegisteredReader reader in RegisteredReader.AllOf(new InfoFields(call(["INFO", "facts"]).Text)))
            if (!reader.IsBackup) call(["CLUSTER", "READERS", "REMOVE", reader.Id]);
    }

    /// <summary>Removes one region for good, with its registration as a standby. The other regions follow in their next round.</summary>
    public static void Forget(Func<string[], Reply> call, KnownRegion region) => Forget(call, [region]);

    /// <summary>The same for several in one step, so that none of them copies the entry about another.</summary>
    public static void Forget(Func<string[], Reply> call, KnownRegion[] regions)
    {
        var facts = new ClusterFacts(call);
        string[] claimed = [.. KnownRegion.AllIn(facts).Select(static other => other.Reader)];
        foreach (RegisteredReader reader in RegisteredReader.AllOf(new InfoFields(call(["INFO", "facts"]).Text)))
        {
            // A region may have been lost before it has published which registration is its own.
            bool isOrphan = reader.IdleMs > SilentReaderMs && !claimed.Contains(reader.Id);
            if (!reader.IsBackup && regions.Any(region => region.Reader.Length == 0 ? isOrphan : reader.Id == region.Reader))
                call(["CLUSTER", "READERS", "REMOVE", reader.Id]);
        }

        Dictionary<string, string?> values = [];
        foreach (KnownRegion region in regions)
        {
            values[KnownRegion.ForgottenPrefix + region.Id] = region.Name;
            values[KnownRegion.Prefix + region.Id] = null;
        }

        facts.TryAmend(values, ifValues: new Dictionary<string, string?>());
    }

    /// <summary>Stores another region. Returns this one's name, machines and client port, and the regions that it knows.</summary>
    public string[] Answer(string cluster, string services)
    {
        if (cluster == machine.Settings.Cluster) throw new MachineException($"{machine.Settings.Address} is in the caller's own region.");
        Store(cluster, services);
        return [machine.Settings.Cluster, string.Join(' ', OwnServices()), $"{ClientPort}",
            .. KnownRegion.AllIn(_nodes.Facts).Select(static region => $"{region.Id} {string.Join(' ', region.Services)}")];
    }

    /// <summary>Each of two regions stores the machines of the other. <paramref name="known"/> gets the further ones of that.</summary>
    public (List<Endpoint> Services, Endpoint ClientPort) Exchange(List<Endpoint> region, Dictionary<string, KnownRegion> known)
    {
        if (Peers.CallAny(machine, region, "REGION", machine.Settings.Cluster, string.Join(' ', OwnServices())).Reply
            is not [var cluster, var services, var clientPort, .. var further])
            throw new MachineException("The other region has sent an unknown reply.");
        Store(cluster, services);
        foreach (string[] words in further.Select(static text => text.Split(' ')))
            known.TryAdd(words[0], new KnownRegion(words[0], words[0], Peers.Endpoints(words[1..])));
        return (Peers.Endpoints(services.Split(' ')), Peers.Endpoints([clientPort])[0]);
    }

    // The users and options of the source, with the memory of these machines.
    private byte[] SettingsFrom(Endpoint source)
    {
        MachineSettings own = machine.Settings;
        Reply sizes = _nodes.Call(source, "CONFIG", "GET", "maxmemory", "repl-backlog-size");
        (long sourceBytes, long backlogBytes) = MemorySettings.In(sizes)
            ?? throw new MachineException($"{source} has not reported its memory limits.");
        // A standby must hold all that its source holds, so its backlog is never the larger one.
        if (own.IsSingleShard || backlogBytes == MachineSettings.BacklogBytesFor(sourceBytes))
            backlogBytes = Math.Min(backlogBytes, own.BacklogBytes);
        return MemorySettings.With(_nodes.Call(source, "CLUSTER", "SETTINGS", "EXPORT").Bytes, own.NodeMemoryBytes, backlogBytes);
    }

    private List<Endpoint> ExchangeOrAdvise(KnownRegion region, Dictionary<string, KnownRegion> known)
    {
        try
        {
            return Exchange(region.Services, known).Services;
        }
        catch (MachineException e)
        {
            throw new MachineException($"{e.Message} If that whole region is gone for good, run 'hexad regions --forget {region.Name}'.");
        }
    }

    private void Store(string cluster, string services)
    {
        string sorted = string.Join(' ', Peers.Endpoints(services.Split(' ').Order(StringComparer.Ordinal)));
        if (_nodes.Facts.Get(KnownRegion.ForgottenPrefix + cluster) is { } name)
            throw new MachineException($"The region of {machine.Settings.Address} has forgotten the region {name}.");
        _nodes.Facts.Update(KnownRegion.Prefix + cluster, _ => sorted);
    }

    private List<Endpoint> OwnServices() => MachineSetup.ServicesIn(machine, _nodes.Facts.Read(ClusterGoal.Entry));
}
