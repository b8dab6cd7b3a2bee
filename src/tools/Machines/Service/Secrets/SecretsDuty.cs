using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Keeps a machine's ledger the same as those of the others, and applies what it has missed.</summary>
/// <param name="machine">This machine.</param>
/// <param name="store">Its store.</param>
internal sealed class SecretsDuty(MachineDirectory machine, SecretStore store) : IDisposable
{
    private const int PauseMs = 1000, UnsettledMs = 2000, SettledMs = 10_000;

    private readonly NodeSession _node = new(machine, machine.Nodes);
    private long _nextExchangeMs;
    private string _exchanged = "";

    /// <summary>The services of all regions, without lost machines, from a node's copy of the facts.</summary>
    public static List<Endpoint> Listed(MachineDirectory machine, NodeSession node) =>
    [
        .. MachineSetup.ServicesIn(machine, node.Facts.ReadCopy(ClusterGoal.Entry)),
        .. KnownRegion.AllIn(node.Facts).SelectMany(static region => region.Services),
    ];

    /// <param name="restartNodes">Has the service restart all nodes.</param>
    public Duty DutyWith(Action restartNodes) => new("secrets", PauseMs, _ => Run(restartNodes)) { Resources = this };

    /// <summary>Asks the machines of this region before the nodes start, which saves those a restart.</summary>
    public void CatchUpAtStart()
    {
        store.AdoptFilesAtStart();
        Ledger ledger = store.Refresh();
        IEnumerable<Pin> near = ledger.Pins.Where(pin => pin.Cluster == machine.Settings.Cluster);
        Exchange(ledger, near.Select(static pin => pin.Service), Patience.OfStart);
        store.NoteStartOfNodes();
    }

    public void Dispose() => _node.Dispose();

    private void Run(Action restartNodes)
    {
        if (Retirement.HasRetired(machine)) return;
        Roster roster = new MachineIdentity(machine).Roster;
        Ledger ledger = store.Update(present => present.Revoke(pin => roster.Find(pin.Id) is { State: RosterState.Removed }));
        // A change revokes the keys of machines that are not listed, so a new one waits until it is.
        if (!SetupMarks.IsPending(machine) && (Ambient.NowMs >= _nextExchangeMs || ledger.Encode() != _exchanged))
        {
            (IEnumerable<Endpoint> listed, string[] forgotten) = AskNodes();
            ledger = store.Update(present => present.Revoke(pin => forgotten.Contains(pin.Cluster)));
            List<Contact> contacts = Exchange(ledger, listed.Union(ledger.Pins.Select(static pin => pin.Service)), Patience.OfDuty);
            bool isSettled = contacts.TrueForAll(static it => it.State == ContactState.Reached);
            _nextExchangeMs = Ambient.NowMs + (isSettled ? SettledMs : UnsettledMs);
        }

        if (!store.TryApply()) restartNodes();
    }

    private (IEnumerable<Endpoint> Listed, string[] ForgottenRegions) AskNodes()
    {
        try
        {
            Dictionary<string, string> entries = _node.Facts.ReadCopy(KnownRegion.ForgottenPrefix);
            IEnumerable<string> forgotten = KnownRegion.IdsUnder(KnownRegion.ForgottenPrefix, entries).Except([machine.Settings.Cluster]);
            return (Listed(machine, _node), forgotten.ToArray());
        }
        catch (Exception e) when (e is MachineException or FactsException)
        {
            // The nodes may be waiting for the very secrets that this fetches. Other duties report them.
            return (MemberList.Read(machine).Select(machine.Settings.ServiceAt), Array.Empty<string>());
        }
    }

    private List<Contact> Exchange(Ledger ledger, IEnumerable<Endpoint> services, Patience patience)
    {
        MachineSettings settings = machine.Settings;
        Endpoint[] known = [.. services], named = [.. PeerSearch.Named(machine).Select(settings.ServiceAt).Except(known)];
        Endpoint[] unlisted = [.. named.Except(MemberList.Read(machine).Select(settings.ServiceAt))];
        var exchange = new LedgerExchange(machine, store.EnsureKey()) { Ledger = ledger, Patience = patience, Unlisted = unlisted };
        List<Contact> contacts = exchange.Spread(known.Union(named).Except([settings.ServiceAt(settings.Address)]));
        // A sender may have been shut out meanwhile.
        store.Update(present => ledger.Pins.All(pin => present.PinOf(pin.Key) is not null) ? present.Merge(exchange.Ledger) : present);
        _exchanged = exchange.Ledger.Encode();
        // Another region may have forgotten this one, which no token mends.
        Endpoint[] members = Array.ConvertAll(MemberList.Read(machine), settings.ServiceAt);
        PeerRefusal.Note(machine, contacts.FindAll(contact => members.Contains(contact.Service)));
        return contacts;
    }
}
