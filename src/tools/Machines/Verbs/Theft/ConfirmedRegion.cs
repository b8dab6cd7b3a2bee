using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A machine of the <see cref="AccessList"/>.</summary>
/// <param name="Service">Where it answers.</param>
/// <param name="Key">The key that it has proved there; empty if it has not.</param>
/// <param name="State">Active, or draining.</param>
internal sealed record ListedMachine(Endpoint Service, string Key, MachineState State)
{
    public static ListedMachine Parse(string text) => text.Split(' ') is [var service, var key, var code]
        && Codes.Parse<MachineState>(code) is { } state ? new ListedMachine(Peers.Endpoints([service])[0], key, state)
        : throw new MachineException("Another release has made the list. Run the command without --confirm.");

    public string Encode() => $"{Service} {Key} {Codes.Of(State)}";
}

/// <summary>One cluster as the operator has confirmed it. Only its confirmed machines are ever called.</summary>
/// <param name="machine">This machine, which may be of another region.</param>
/// <param name="confirmed">The entries of that cluster.</param>
internal sealed class ConfirmedRegion(MachineDirectory machine, AccessList confirmed)
{
    public string Id => confirmed.Entries[0].Region;

    public AccessList List => confirmed;

    public ListedMachine[] Machines { get; } = [.. confirmed.Of(AccessKind.Machine).Select(static it => ListedMachine.Parse(it.Value))];

    /// <summary>The nodes that were running at the last observation.</summary>
    public List<Endpoint> Nodes { get; set; } = [];

    /// <summary>Reads an address of the goal.</summary>
    public static Endpoint NodeAt(string address) => Endpoint.TryParse(address, out Endpoint node) ? node : new Endpoint(address, 0);

    public static Endpoint FirstNodeOf(Endpoint service) => service with { Port = service.Port - MachineSettings.BusOffset + 1 };

    public bool HasMachine(string address) => Machines.Any(listed => listed.Service.Host == address);

    public bool IsDraining(string address) => Machines.Any(it => it.Service.Host == address && it.State == MachineState.Draining);

    public NodeSession Connect() => new(machine, [.. Machines.Select(static listed => FirstNodeOf(listed.Service))]);

    /// <summary>Throws unless each node reaches the shard with the facts.</summary>
    public void RequireQuorum()
    {
        foreach (Endpoint place in Nodes)
        {
            using var node = new NodeSession(machine, [place]);
            if (node.KnownGoal() is not null) node.Facts.Read(ClusterGoal.Entry);
        }
    }

    /// <summary>Puts back what differs in the nodes, and first reports its label.</summary>
    public void RestoreNodes(Action<string> differs, Action<string> removesCode)
    {
        foreach (Endpoint place in Nodes)
        {
            using var node = new NodeSession(machine, [place]);
            var access = new NodeAccess(machine, Id, node);
            access.RestoreSettings(confirmed, differs);
            if (node.Views().Exists(static view => view.IsMyself && view.Slots.Count > 0) && !node.IsStandby())
                access.RestoreFunctions(confirmed, differs, removesCode);
        }
    }

    /// <summary>The same for the other regions, the ports for clients and the backup.</summary>
    public void RestoreFacts(IReadOnlyCollection<string> confirmedRegions, Action<string> differs)
    {
        using NodeSession node = Connect();
        // The ledger has stopped them already.
        RegionOperations.Dismiss(node, static operation => operation.Kind == OperationKind.Rotation);
        string? ports = confirmed.Of(AccessKind.Ports).FirstOrDefault()?.Value;
        if (node.Facts.Get(ClientPorts.Entry) != ports)
        {
            differs(Codes.Of(AccessKind.Ports));
            node.Facts.Update(ClientPorts.Entry, _ => ports);
        }

        string? backup = node.Facts.Get(BackupAssignment.Entry);
        if (ConfirmedBackup(backup) != backup)
        {
            differs(Codes.Of(AccessKind.Backup));
            node.Facts.Update(BackupAssignment.Entry, ConfirmedBackup);
        }

        foreach (KnownRegion other in KnownRegion.AllIn(node.Facts).Where(other => !confirmedRegions.Contains(other.Id)))
        {
            differs(new AccessEntry(other.Id, AccessKind.Region, other.Id, "").Label);
            Regions.Forget(node.Call, other);
        }
    }

    /// <summary>A reader that can still log in registers again.</summary>
    public void RemoveOtherReaders()
    {
        using NodeSession node = Connect();
        foreach (RegisteredReader reader in AccessObserver.ReadersOf(node).Where(it => confirmed.ValueOf(AccessKind.Reader, it.Id) is null))
            node.Call("CLUSTER", "READERS", "REMOVE", reader.Id);
    }

    private string? ConfirmedBackup(string? text)
    {
        BackupAssignment? present = BackupAssignment.Parse(text);
        if (BackupAssignment.Parse(confirmed.Of(AccessKind.Backup).FirstOrDefault()?.Value) is not { } wanted)
            return present is { IsOn: true } ? BackupAssignment.After(present, present.Machine, BackupAssignment.Off).Encode() : text;
        // Machines take a bucket over by themselves.
        string writer = wanted.IsBucket && present is not null ? present.Machine : wanted.Machine;
        var next = BackupAssignment.After(present ?? wanted, writer, wanted.Target);
        return (next with { MaxAge = wanted.MaxAge, NextAge = wanted.NextAge }).Encode();
    }
}
