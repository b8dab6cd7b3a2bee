using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

using Hexad.Client;
using Hexad.Control;
using Hexad.Tls;

namespace Hexad.Machines;

internal enum ContactState
{
    /// <summary>It has proved its pinned key, and stored the ledger that it was sent.</summary>
    Reached,
    Silent,

    /// <summary>This machine does not accept its key.</summary>
    Stranger,

    /// <summary>It does not accept the key of this machine.</summary>
    Refused,

    /// <summary>It answers with an error, as with a full disk.</summary>
    Failing,
}

/// <summary>How long an exchange waits for a machine.</summary>
internal enum Patience
{
    /// <summary>As long as its service works on the request.</summary>
    OfCommand,

    /// <summary>Some seconds, since the others must not wait for a slow one.</summary>
    OfDuty,

    /// <summary>Less than a second for its first sign.</summary>
    OfStart,
}

/// <summary>What an exchange with one service has shown.</summary>
internal sealed record Contact(Endpoint Service, ContactState State, string Reason = "")
{
    /// <summary>Null unless it has proved its key.</summary>
    public Pin? Pin { get; init; }

    /// <summary>Its ledger after the exchange; null unless it has proved its key.</summary>
    public Ledger? Ledger { get; init; }

    public string Generation => Ledger?.Generation ?? "";
}

/// <summary>
/// Merges a ledger in memory with those of services, under this machine's key. It writes no file: for a command, the service of its own
/// machine is one of those. <see cref="SealedRequests"/> answers.
/// </summary>
internal sealed class LedgerExchange(MachineDirectory machine, MachineKey? key = null)
{
    private const int FirstTimeoutMs = 3000, SilentTimeoutMs = 700, ReplyTimeoutMs = 8000, MaxPasses = 4;

    // The keys prove who answers. A machine that was away may have its certificate from a former authority.
    private static readonly ClientTls AnyCertificate = new(new TlsContextOptions { VerifiesServer = false }, null);

    private readonly MachineKey _key = key ?? MachineKey.Of(machine);
    private readonly ConcurrentDictionary<Endpoint, Contact> _last = new();

    public Ledger Ledger { get; set; } = new SecretStore(machine).Read();

    public Patience Patience { get; init; }

    /// <summary>Services that get no new pin. One may be about to join, and a change revokes the keys of unlisted machines.</summary>
    public Endpoint[] Unlisted { get; init; } = [];

    /// <summary>Exchanges ledgers with all at once, and again while that brings news for some. Returns them in the same order.</summary>
    public List<Contact> Spread(IEnumerable<Endpoint> services)
    {
        Endpoint[] all = [.. services.Distinct()], due = all;
        for (int pass = 0; pass < MaxPasses && due.Length > 0; pass++)
        {
            Ledger sent = Ledger;
            Task<Contact>[] calls = Array.ConvertAll(due, service => Ambient.Start(() => Exchange(service, sent)));
            foreach (Contact contact in Array.ConvertAll(calls, Ambient.ResultOf)) _last[contact.Service] = Take(contact, sent);
            due = Ledger.Encode() == sent.Encode() ? [] : Array.FindAll(all, service => NeedsAnotherPass(_last[service]));
        }

        return [.. all.Select(service => _last[service])];
    }

    /// <summary>Sends a sealed request to a service that <see cref="Spread"/> has reached, and waits while that works on it.</summary>
    public string[] Call(Endpoint service, params string[] request)
    {
        Pin pin = _last.GetValueOrDefault(service)?.Pin ?? throw new MachineException($"{service.Host} has not proved its key.");
        try
        {
            return CallSealed(words => Peers.Send(service, AnyCertificate, words), service, pin.Key, request);
        }
        catch (ConnectionException e)
        {
            throw new MachineException(SilenceOf(service, e));
        }
    }

    private static string SilenceOf(Endpoint service, ConnectionException e) =>
        $"The service of the machine {service.Host} does not answer at port {service.Port}: {e.Message}.";

    private static string[] WordsOf(Reply reply) =>
        reply.IsError ? throw new MachineException(reply.Text) : [.. reply.Elements.Select(static element => element.Text)];

    private static MachineException Strange(Endpoint service) => new($"{service.Host} has sent an unknown reply.");

    private bool NeedsAnotherPass(Contact contact) => contact is { Ledger: { } theirs, Pin: { } pin }
        ? theirs.Encode() != Ledger.For(pin.Cluster).EncodeFor(machine.Settings.Cluster)
        : contact.State is ContactState.Stranger or ContactState.Refused;

    private Contact Take(Contact contact, Ledger sent)
    {
        if (contact is not { Ledger: { } theirs, Pin: { } pin }) return contact;
        // An earlier reply of this pass may have shut its sender out.
        KeyTrust trust = Ledger.TrustOf(pin.Key);
        if (trust == KeyTrust.Revoked || (trust == KeyTrust.Unknown && Ledger.Generation != sent.Generation))
            return new Contact(contact.Service, ContactState.Stranger, $"The key of {contact.Service.Host} has been revoked.");
        Ledger = Ledger.Merge(theirs);
        return theirs.Generation == Ledger.Generation ? contact with { Pin = Ledger.PinOf(pin.Key) ?? pin }
            : contact with { State = ContactState.Refused, Reason = $"{contact.Service.Host} has secrets from after another theft." };
    }

    private Contact Exchange(Endpoint service, Ledger ledger)
    {
        // A rotation has many exchanges, and must not wait long in each for a machine that is off.
        bool isBrief = Patience == Patience.OfStart || _last.GetValueOrDefault(service)?.State == ContactState.Silent;
        int timeoutMs = isBrief ? SilentTimeoutMs : FirstTimeoutMs;
        try
        {
            var options = new ConnectOptions { ConnectTimeoutMs = timeoutMs, ReplyTimeoutMs = timeoutMs, Tls = AnyCertificate };
            using var connection = Connection.Open(service, options);
            return Converse(connection, service, ledger);
        }
        catch (ConnectionException e)
        {
            return new Contact(service, ContactState.Silent, SilenceOf(service, e));
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return new Contact(service, ContactState.Failing, $"The service of {service.Host} fails: {e.Message}");
        }
    }

    private Contact Converse(Connection connection, Endpoint service, Ledger ledger)
    {
        string[] Ask(string[] request) =>
            WordsOf(Patience == Patience.OfCommand ? Peers.CallPatiently(connection, AnyCertificate, request) : connection.Call(request));

        Reply greeting = connection.Call(SealedProtocol.Key, _key.Public);
        if (WordsOf(greeting) is not [var theirKey, var ownStanding, ..] || !MachineKey.IsPublicKey(theirKey)) throw Strange(service);

        connection.ReplyTimeoutMs = ReplyTimeoutMs;
        Pin? pin = ledger.PinOf(theirKey);
        if (pin is null && Unlisted.Contains(service)) return new Contact(service, ContactState.Stranger, $"{service.Host} is no member.");
        try
        {
            if (pin is null || ownStanding != Codes.Of(KeyTrust.Pinned)) pin = Introduce(Ask, service, ledger, theirKey);
        }
        catch (MachineException e)
        {
            return new Contact(service, pin is null ? ContactState.Stranger : ContactState.Refused, e.Message);
        }

        return CallSealed(Ask, service, theirKey, [SealedProtocol.Merge, ledger.EncodeFor(pin.Cluster)]) is [var theirs, ..]
            ? new Contact(service, ContactState.Reached) { Pin = pin, Ledger = Ledger.ParseReceived(theirs) } : throw Strange(service);
    }

    private Pin Introduce(Func<string[], string[]> ask, Endpoint service, Ledger ledger, string theirKey)
    {
        Pin own = ledger.PinOf(_key.Public) ?? throw new MachineException("The key of this machine is not pinned.");
        string proof = own.ProofFor(theirKey, machine.Secret(MachineSecrets.ServiceKey));
        if (ask([SealedProtocol.Introduce, own.Encode(), proof]) is not [var text, var theirProof, ..]) throw Strange(service);
        var theirs = Pin.Parse(text);
        theirs.RequireProof(machine, ledger, _key.Public, theirProof);
        return ledger.Introduce(theirs).PinOf(theirKey) ?? throw Strange(service);
    }

    private string[] CallSealed(Func<string[], string[]> ask, Endpoint service, string theirKey, string[] request)
    {
        string message = _key.Seal(theirKey, [service.Host, .. request]);
        if (ask([SealedProtocol.Sealed, _key.Public, message]) is not [var reply, ..]) throw Strange(service);
        return _key.Open(theirKey, reply, inReplyTo: message) switch
        {
            [SealedProtocol.Success, .. var words] => words,
            [SealedProtocol.Failure, var error] => throw new MachineException(error),
            _ => throw Strange(service),
        };
    }
}
