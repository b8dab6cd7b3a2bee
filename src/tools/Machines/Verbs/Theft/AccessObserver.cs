using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Makes the <see cref="AccessList"/> from what the regions have now.</summary>
/// <param name="machine">This machine.</param>
/// <param name="stolen">The addresses of the machines that are neither asked nor listed.</param>
internal sealed class AccessObserver(MachineDirectory machine, IReadOnlyCollection<string> stolen)
{
    private readonly LedgerExchange _exchange = new(machine);
    private readonly List<KnownRegion> _otherRegions = [];

    /// <summary>The addresses of all machines and nodes that the regions have, or remember as removed.</summary>
    public HashSet<string> KnownAddresses { get; } = [];

    /// <summary>Change log readers that the cluster did not start.</summary>
    public static IEnumerable<RegisteredReader> ReadersOf(NodeSession node) =>
        node.Readers().Where(static reader => !BackupAssignment.IsOwn(reader)).OrderBy(static reader => reader.Id, StringComparer.Ordinal);

    public AccessList Take()
    {
        MachineSettings own = machine.Settings;
        List<AccessEntry> entries = [new(own.Cluster, AccessKind.Region, "this", "")];
        using (var node = new NodeSession(machine, machine.Nodes))
            entries.AddRange(ListRegion(own.Cluster, node, own.ServiceAt(own.Address)));
        // The list grows while it is read, since a region may know further ones.
        for (int i = 0; i < _otherRegions.Count; i++) entries.AddRange(ListOther(_otherRegions[i]));
        return new AccessList(entries);
    }

    private static IEnumerable<AccessEntry> ListFacts(string region, NodeSession node)
    {
        foreach (RegisteredReader reader in ReadersOf(node))
            yield return new AccessEntry(region, AccessKind.Reader, reader.Id, "") { Description = $"{reader.Kind} {reader.Name}" };
        if (node.Known(ClientPorts.Entry) is { } ports)
            yield return new AccessEntry(region, AccessKind.Ports, "clients", ports) { Description = ports.ReplaceLineEndings(", ") };
        if (BackupAssignment.Parse(node.Known(BackupAssignment.Entry)) is not { IsOn: true } backup) yield break;
        yield return new AccessEntry(region, AccessKind.Backup, backup.Target, (backup with { HistoryId = null }).Encode())
        {
            Description = $"written by {backup.Machine}, for {backup.MaxAge}" + (backup.NextAge is { } next ? $", soon {next.Age}" : ""),
        };
    }

    private List<AccessEntry> ListOther(KnownRegion other)
    {
        // By its id, since two regions can have the same name.
        var head = new AccessEntry(other.Id, AccessKind.Region, other.Id, other.Name);
        KnownAddresses.UnionWith(other.Services.Select(static service => service.Host));
        Endpoint[] services = [.. other.Services.Where(service => !stolen.Contains(service.Host))];
        if (services.Length == 0) return [];
        try
        {
            using var node = new NodeSession(machine, Array.ConvertAll(services, ConfirmedRegion.FirstNodeOf));
            return [head, .. ListRegion(other.Id, node, services[0])];
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            // The operator can still strike it.
            return [head with { Description = $"{other.Name} does not answer: {e.Message}" }];
        }
    }

    private List<AccessEntry> ListRegion(string region, NodeSession node, Endpoint anyService)
    {
        MachineFacts facts = MachineFacts.Of(node.Facts.ReadCopy(MachineFacts.Prefix))
            ?? throw new MachineException("The cluster is not set up, or not managed. See 'hexad status'.");
        KnownAddresses.UnionWith(facts.Goal.Machines.Select(static listed => listed.Name));
        KnownAddresses.UnionWith(facts.Roster.Machines.Select(static known => known.Address));
        foreach (KnownRegion other in KnownRegion.AllIn(node.Facts).Where(other => other.Id != machine.Settings.Cluster))
            if (!_otherRegions.Exists(known => known.Id == other.Id)) _otherRegions.Add(other);

        ManagedMachine[] members = [.. facts.Goal.Machines.Where(listed =>
            listed.State != MachineState.Lost && JoinToken.IsAddress(listed.Name) && !stolen.Contains(listed.Name))];
        List<Contact> contacts = _exchange.Spread(members.Select(listed => anyService with { Host = listed.Name }));
        return
        [
            .. members.Zip(contacts, (listed, contact) => EntryOf(region, listed, contact)),
            .. new NodeAccess(machine, region, node).ListSettings(),
            .. StoredLines.EntriesOf(region, contacts.Where(static contact => contact.State == ContactState.Reached)
                .SelectMany(contact => TheftCalls.LinesOf(_exchange, contact.Service))),
            .. ListFunctions(region, node),
            .. ListFacts(region, node),
            .. BucketSecrets.List(region, TheftCalls.BucketSecretsOf(_exchange, node.Node with { Port = anyService.Port })),
        ];
    }

    // The key of a silent machine is left out: the stolen one could have pinned it.
    private AccessEntry EntryOf(string region, ManagedMachine listed, Contact contact)
    {
        Pin? pin = contact.State == ContactState.Reached ? contact.Pin : null;
        var entry = new ListedMachine(contact.Service, pin?.Key ?? "", listed.Stays ? MachineState.Active : MachineState.Draining);
        string remarks = (listed.Name == machine.Settings.Address ? ", this machine" : "") + (listed.Stays ? "" : ", being drained");
        return new AccessEntry(region, AccessKind.Machine, listed.Name, entry.Encode())
        {
            Description = pin is null ? $"no key, so it will need a token. {contact.Reason}" : $"key {pin.Fingerprint}{remarks}",
        };
    }

    // A spare has no functions, and a library may be on a single shard. A standby gets those of its source.
    private List<AccessEntry> ListFunctions(string region, NodeSession node)
    {
        if (node.IsStandby()) return [];
        IEnumerable<Endpoint> copies = node.Views().Where(view => (view.IsSlave || view.Slots.Count > 0) && !stolen.Contains(view.Host))
            .Where(static view => !view.IsGone).Select(static view => new Endpoint(view.Host, view.Port));
        return NodeAccess.ListFunctions(machine, region, copies);
    }
}
