// One command's changes of the ledger. They need a majority of each region that they concern.
//
//   read a majority ─▶ store a claim on a majority ─▶ for each step: store it on a majority, and apply it on all that answer
//
// Any two majorities share a machine. So a claim is above all steps of earlier commands, also one that has reached only a machine which is
// away now, and a command whose claim has been overtaken notices that before it reports success.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>Changes secrets on the machines that answer. The others catch up.</summary>
/// <param name="machine">This machine.</param>
/// <param name="services">Those that the change is for. It is asked for each step, since a machine may have joined.</param>
/// <param name="region">See <see cref="SecretEntry.Region"/>.</param>
internal sealed class SecretChange(MachineDirectory machine, Func<List<Endpoint>> services, string region = "")
{
    private const int PatienceMs = 10_000, RetryMs = 1000, NodeTimeoutMs = 700;

    private List<Contact> _contacts = [];
    private SecretVersion? _claim;

    /// <summary>The machines that lack the last step.</summary>
    public IEnumerable<Contact> Absent => _contacts.Where(static contact => contact.State != ContactState.Reached);

    /// <summary>The rotation that it belongs to, which ends with a <see cref="SupersededException"/> after a later command.</summary>
    public RotationRequest? Request { get; init; }

    /// <summary>As the last exchange has left it.</summary>
    public Ledger Ledger => Exchange.Ledger;

    private LedgerExchange Exchange { get => field ??= new LedgerExchange(machine); set; }

    private IEnumerable<Contact> Reached => _contacts.Where(static contact => contact.State == ContactState.Reached);

    /// <summary>For secrets that only this cluster has, such as the login of its bucket.</summary>
    public static SecretChange ForRegion(MachineDirectory machine, NodeSession node) =>
        new(machine, () => MachineSetup.ServicesIn(machine, node.Facts.Read(MachineFacts.Prefix)), machine.Settings.Cluster);

    /// <summary>Brings this machine's files up to date, and claims the next versions. It changes no secret.</summary>
    public void Begin()
    {
        List<Endpoint> listed = services();
        _contacts = Exchange.Spread(listed);
        // A claim would disturb the later command.
        RequireNoLaterCommand();
        if (region.Length == 0) AwaitServicesOfRunningNodes(listed);
        RequireMajority();
        if (region.Length == 0 && !Ledger.IsInUseEverywhere) RequireAllPins();
        if (Exchange.Ledger.Claim != _claim) Publish(Exchange.Ledger.Claimed(Request?.Number ?? 0));
        RequireNoLaterCommand();
        if (region.Length > 0) return;
        // The last round may have been interrupted, or have missed a machine that is back now.
        foreach (Contact behind in Reached.Where(contact => contact.Pin!.SharedDigest != Exchange.Ledger.DigestOf("")))
            Exchange.Call(behind.Service, SealedProtocol.Apply);
    }

    /// <summary>One step with secrets that are not rotated. An empty text deletes one.</summary>
    public void Store(IReadOnlyDictionary<string, string> secrets)
    {
        Begin();
        Commit([.. secrets.Select(secret => new SecretEntry(secret.Key, region, secret.Value))]);
    }

    /// <summary>One round of a <see cref="Rotation"/>, whose files are chosen once those of this machine are up to date.</summary>
    public void Share(string name, Func<OrderedDictionary<string, string>> round)
    {
        Begin();
        CommitRound(name, round());
    }

    /// <summary>The part of <see cref="Share"/> that follows <see cref="Begin"/>.</summary>
    public void CommitRound(string name, OrderedDictionary<string, string> files) => Commit([SecretEntry.InFiles(machine, name, files)]);

    /// <summary>Names the machines that lack the change.</summary>
    public IEnumerable<string> AbsenceWarnings(CommandText commands) =>
        from absent in Absent
        let outlook = absent.State == ContactState.Silent ? "It catches up when it is back" : absent.Reason.TrimEnd('.')
        select $"{absent.Service.Host} has not confirmed this. {outlook}. See '{commands.ForMachine("status").Text}'.";

    private void Commit(SecretEntry[] secrets)
    {
        Invariant.That(Exchange.Ledger.Claim == _claim);
        try
        {
            foreach (SecretEntry password in secrets.Where(static secret => UserPasswords.Names.Contains(secret.Name)))
                CallReached(SealedProtocol.Users, $"{_claim}", password.Encode());
            // The list is younger than all pins, so it has each machine that is joining.
            List<Endpoint> listed = services();
            Publish(Exchange.Ledger.Revoke(pin => IsLeftOut(pin, listed)).With(secrets));
            CallReached(SealedProtocol.Apply);
            // That tells all who has confirmed.
            Exchange.Spread(Reached.Select(static contact => contact.Service));
        }
        catch (MachineException e)
        {
            throw Peers.Unfinished(e);
        }
    }

    private bool IsLeftOut(Pin pin, List<Endpoint> listed)
    {
        if ((region.Length > 0 && pin.Cluster != region) || Reached.Any(contact => contact.Pin!.Key == pin.Key)) return false;
        return !listed.Contains(pin.Service) || Reached.Any(contact => contact.Service == pin.Service);
    }

    private void Publish(Ledger ledger)
    {
        (Exchange.Ledger, _claim) = (ledger, ledger.Claim);
        _contacts = Exchange.Spread(_contacts.Select(static contact => contact.Service));
        RequireMajority();
        if (Exchange.Ledger.Claim != _claim || Exchange.Ledger.Generation != ledger.Generation)
            throw new MachineException(Ledger.Overtaken);
    }

    private void CallReached(params string[] request)
    {
        foreach (Contact contact in Reached) Exchange.Call(contact.Service, request);
    }

    // A rotation would cut off nodes that serve while only their service is away.
    private void AwaitServicesOfRunningNodes(List<Endpoint> listed)
    {
        for (long endMs = Ambient.NowMs + PatienceMs; Absent.FirstOrDefault(HasServingNode) is { } absent; Ambient.Sleep(RetryMs))
        {
            if (Ambient.NowMs >= endMs)
            {
                throw new MachineException($"{absent.Reason} Its nodes serve, and would be cut off. Fix that, as 'hexad status' says, "
                    + "or stop that machine. Then run this command again.");
            }

            // A new exchange is patient again with a slow machine.
            Exchange = new LedgerExchange(machine);
            _contacts = Exchange.Spread(listed);
        }
    }

    private bool HasServingNode(Contact contact)
    {
        IEnumerable<Endpoint> nodes = Enumerable.Range(1, machine.Settings.NodeCount)
            .Select(number => contact.Service with { Port = contact.Service.Port - MachineSettings.BusOffset + number });
        return QuickCalls.Ask(machine, nodes, NodeTimeoutMs, ["PING"]).Count > 0;
    }

    private void RequireNoLaterCommand()
    {
        if (Request?.IsSupersededIn(Ledger) == true)
            throw new SupersededException("A later command has changed the same secrets, so this rotation has ended.");
    }

    private void RequireMajority()
    {
        // Each round is made from the files of this machine.
        if (Absent.FirstOrDefault(contact => contact.Service == machine.Settings.ServiceAt(machine.Settings.Address)) is { } own)
            throw new MachineException(own.Reason);
        foreach (string cluster in _contacts.Select(ClusterOf).OfType<string>().Distinct())
        {
            // A machine without a pin may be of any region.
            Contact[] absent = [.. Absent.Where(contact => (ClusterOf(contact) ?? cluster) == cluster)];
            int reachedCount = Reached.Where(contact => ClusterOf(contact) == cluster).DistinctBy(static it => it.Pin!.Key).Count();
            if (reachedCount > absent.Length) continue;
            throw new MachineException("A change of secrets needs most machines of each region. "
                + string.Concat(absent.Select(static contact => $"{contact.Reason} "))
                + "See 'hexad status' in that region, which also says what to do if they are gone for good.");
        }
    }

    // Machines that have not run since their directories got keys could be a whole region, which would be shut out.
    private void RequireAllPins()
    {
        if (Absent.FirstOrDefault(contact => contact.State == ContactState.Silent && ClusterOf(contact) is null) is not { } unknown) return;
        throw new MachineException($"{unknown.Reason} Its key is not known yet, so it could not catch up. Start it once, or drain it.");
    }

    private string? ClusterOf(Contact contact) =>
        (contact.Pin ?? Exchange.Ledger.Pins.FirstOrDefault(pin => pin.Service == contact.Service))?.Cluster;
}
