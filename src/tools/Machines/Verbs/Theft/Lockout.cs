// Leaves access only to what the operator has confirmed. docs/design/secrets.md has the reasons for the order.
//
//   1. expel     the shards do without the other machines, which a new bus secret keeps out of elections
//   2. cut off   a new generation of the ledger, with all secrets that no user has; the nodes restart with confirmed files
//   3. clean     new passwords; what differs from the list is put back, and all connections end, until nothing differs
//   4. renew     all secrets once more, since the stolen passwords had all rights on the nodes until the end of step 3
//
// Each step works from any state that an interruption leaves, so the whole is simply repeated.
using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

internal sealed class Lockout(CommandLine line, AccessList shown, AccessList confirmed, IReadOnlyCollection<string> stolen)
{
    private const int PatienceMs = 60_000, RetryMs = 500, RewritePollMs = 2000, MaxCleanings = 5;

    private static readonly string[] OfLinks = [MachineSecrets.Authority, MachineSecrets.BusSecret];
    private static readonly string[] OfUsers = [MachineSecrets.NodePassword, MachineSecrets.Password];

    private readonly MachineDirectory _machine = line.Machine;
    private readonly LedgerExchange _exchange = new(line.Machine);
    private readonly HashSet<string> _differences = [];
    private readonly ConfirmedRegion[] _regions =
        [.. confirmed.RegionEntries.Select(region => new ConfirmedRegion(line.Machine, confirmed.In(region.Region)))];

    private IEnumerable<ListedMachine> Machines => _regions.SelectMany(static region => region.Machines);

    /// <summary>Those that have proved their keys. Each step needs them all.</summary>
    private List<Endpoint> Services => [.. _regions.SelectMany(ServicesOf)];

    /// <summary>Changes nothing.</summary>
    public void RequireMachines()
    {
        if (Array.Find(_regions, static region => 2 * ServicesOf(region).Count() <= region.Machines.Length) is { } silent)
        {
            throw new MachineException($"Most machines of {silent.List.Entries[0].Label} must answer. Start them, and run the command "
                + "without --confirm. Strike machines and regions that are gone for good.");
        }

        List<Contact> keyless = _exchange.Spread(Machines.Select(static listed => listed.Service).Except(Services));
        if (keyless.Find(static contact => contact.State != ContactState.Silent) is { } running)
        {
            throw new MachineException($"{running.Service.Host} runs, but the list has no key of it. Fix or upgrade it if "
                + $"necessary, and run the command without --confirm. Or stop it, or revoke it. {running.Reason}".TrimEnd());
        }

        Spread();
    }

    public void Run()
    {
        ClusterLog log = line.Log(line.Commands);
        Expulsion[] expulsions = Array.ConvertAll(_regions, region => new Expulsion(_machine, region, log));
        Retry(() => Publish(TheftMark.For(stolen), TheftRecord.With(_machine, shown, confirmed)));
        line.Print("1/4 Moving the shards to the confirmed machines.");
        foreach (Expulsion expulsion in expulsions) Retry(expulsion.Prepare);
        // A node that stops hands its shard over, and would also choose an outsider that is still on the bus.
        Retry(() => Rotate(MachineSecrets.BusSecret));
        foreach (Expulsion expulsion in expulsions) Retry(expulsion.AwaitElections);

        line.Print("2/4 Shutting all other machines out. The nodes restart.");
        PrepareRestart();
        Retry(() => BeginGeneration(replaced: [MachineSecrets.ServiceKey, .. OfLinks]));
        Retry(RequireNodes);

        line.Print("3/4 Ending all logins, and removing what you have not confirmed.");
        Retry(Restore);
        foreach (string name in OfUsers) Replace(name);
        Clean();
        line.Print("    Waiting until the cluster has forgotten the other machines");
        foreach (Expulsion expulsion in expulsions) Retry(expulsion.Finish);
        foreach (ConfirmedRegion region in _regions) Retry(region.RemoveOtherReaders);

        line.Print("4/4 Replacing all secrets again, now that nobody else is connected.");
        Retry(() => BeginGeneration(replaced: [MachineSecrets.ServiceKey]));
        foreach (string name in OfLinks.Concat(OfUsers)) Replace(name);
        Clean();
        Retry(() => Publish(new SecretEntry(TheftMark.Name, "", "")));
        Retry(RequireNodes);
    }

    private static IEnumerable<Endpoint> ServicesOf(ConfirmedRegion region) =>
        region.Machines.Where(static listed => listed.Key.Length > 0).Select(static listed => listed.Service);

    // The steps themselves cause restarts and elections.
    private void Retry(Action step)
    {
        using var nodes = new LocalNodes(_machine);
        for (long endMs = Ambient.NowMs + PatienceMs; ; Ambient.Sleep(RetryMs))
        {
            try
            {
                step();
                return;
            }
            catch (Exception e) when (MachineException.IsExpected(e) && Ambient.NowMs < endMs)
            {
                if (_regions.SelectMany(static region => region.Nodes).Any(nodes.IsLoading)) endMs = Ambient.NowMs + PatienceMs;
            }
        }
    }

    private List<Contact> Spread()
    {
        List<Contact> contacts = _exchange.Spread(Services);
        foreach (Contact contact in contacts)
        {
            if (contact.State != ContactState.Reached)
                throw new MachineException($"{contact.Reason} To go on without that machine, run the command without --confirm.");
            if (!Machines.Any(listed => listed.Service == contact.Service && listed.Key == contact.Pin!.Key))
                throw new MachineException($"{contact.Service.Host} has another key than in the list. Run the command without --confirm.");
        }

        return contacts;
    }

    private void Publish(params SecretEntry[] secrets)
    {
        Spread();
        _exchange.Ledger = _exchange.Ledger.Claimed().With(secrets);
        Spread();
    }

    // The time of a rewrite grows with the data, so it has no limit.
    private void PrepareRestart()
    {
        for (HashSet<string> named = []; ; Ambient.Sleep(RewritePollMs))
        {
            string[] writing = [];
            Retry(() =>
            {
                Spread();
                RestoreFiles();
                writing = [.. Services.SelectMany(service => _exchange.Call(service, TheftRequests.PrepareRestart))];
            });
            if (writing.Length == 0) return;
            foreach (string node in writing.Where(named.Add)) line.Print($"    Waiting until {node} has written its append-only file");
        }
    }

    private void RestoreFiles()
    {
        foreach (ConfirmedRegion region in _regions)
        {
            foreach (Endpoint service in ServicesOf(region))
            {
                foreach (string file in TheftCalls.RestoreLinesOf(_exchange, service, region.List))
                    NoteDifference($"{file} on {service.Host}");
            }
        }
    }

    private void BeginGeneration(string[] replaced)
    {
        List<Contact> contacts = Spread();
        List<SecretEntry> secrets =
        [
            TheftMark.For(stolen),
            TheftRecord.With(_machine, shown, confirmed),
            .. replaced.Select(static name => new SecretEntry(name, "", Rotation.NewValue(name))),
            .. OfLinks.Concat(OfUsers).Except(replaced).Select(name => SecretEntry.InFiles(_machine, name)),
        ];
        List<Pin> pins = [];
        foreach (ConfirmedRegion region in _regions)
        {
            Contact[] members = [.. contacts.Where(contact => ServicesOf(region).Contains(contact.Service))];
            pins.AddRange(members.Select(contact => contact.Pin! with { Cluster = region.Id, Service = contact.Service }));
            secrets.Add(JoinKey.Revocation(region.Id));
            secrets.AddRange(BucketSecrets.Renewed(region.Id, region.List,
                members.Select(contact => TheftCalls.BucketSecretsOf(_exchange, contact.Service)[BackupTarget.KeySecret])));
        }

        _exchange.Ledger = _exchange.Ledger.NextGeneration(pins, contacts.Select(static contact => contact.Generation), secrets);
        Spread();
    }

    private void RequireNodes()
    {
        foreach (Endpoint service in Services) _exchange.Call(service, SealedProtocol.Apply);
        foreach (ConfirmedRegion region in _regions)
        {
            region.Nodes = [.. ServicesOf(region).SelectMany(service => TheftCalls.NodesOf(_exchange, service))];
            region.RequireQuorum();
        }
    }

    private void Replace(string name)
    {
        line.Print($"    Replacing the {name}");
        Retry(() => Rotate(name));
    }

    private void Rotate(string name)
    {
        var change = new SecretChange(_machine, () => Services);
        var rotation = new Rotation(_machine, change);
        change.Begin();
        // The value that an unfinished rotation has made is on the stolen disk too.
        if (rotation.HasBegun(name)) rotation.Finish(name);
        rotation.Offer(name);
        rotation.Finish(name);
    }

    // An open connection can add a login for the next one, so the last check comes after the last connection has ended.
    private void Clean()
    {
        for (int count = 0; count < MaxCleanings; count++)
        {
            line.Print("    Closing all connections, and comparing each node with the list");
            _differences.Clear();
            Retry(() =>
            {
                Spread();
                RequireNodes();
                foreach (Endpoint service in Services) _exchange.Call(service, TheftRequests.Close);
            });
            Retry(Restore);
            if (_differences.Count == 0) return;
        }

        throw new MachineException("A client keeps changing the cluster. Strike the users that may do so, or keep all clients out with a "
            + "firewall.");
    }

    private void Restore()
    {
        RequireNodes();
        RestoreFiles();
        string[] ids = Array.ConvertAll(_regions, static region => region.Id);
        foreach (ConfirmedRegion region in _regions)
        {
            region.RestoreNodes(NoteDifference, RecordLibrary);
            region.RestoreFacts(ids, NoteDifference);
        }
    }

    // Before it is removed, so that no interruption lets a restore bring it back.
    private void RecordLibrary(string code) => Publish(TheftRecord.With(_machine, shown, confirmed, code));

    private void NoteDifference(string label)
    {
        if (_differences.Add(label)) line.Print($"    Undoing the changes of {label}");
    }
}
