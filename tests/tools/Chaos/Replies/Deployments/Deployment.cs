using System;
using System.Collections.Generic;
using System.Linq;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Chaos.Replies.Deployments;

/// <summary>The servers of a run. All their ports have TLS and need a password.</summary>
internal abstract class Deployment : IDisposable
{
    private const int SlotCount = 16_384;

    // While it waits for a condition: the connections of its calls. A handshake for each look would starve the servers.
    private Dictionary<Endpoint, Link>? _kept;
    private volatile Endpoint?[] _owners = new Endpoint?[SlotCount];
    private X509Certificate2Collection _authorities = [];

    public FaultClock Faults { get; } = new();

    /// <summary>The ordinary ports of all nodes.</summary>
    public abstract Endpoint[] Nodes { get; }

    public abstract bool IsSharded { get; }

    /// <summary>Whether a subscriber can be at another node than the publisher, whose count of them is then documented to lag.</summary>
    public virtual bool HasStaleSubscriberCounts => false;

    /// <summary>The password of the default user, and then those that the nodes use among themselves.</summary>
    public string[] Secrets { get; protected set; } = [];

    /// <summary>The primary of each slot, as it was last seen.</summary>
    public Endpoint?[] Owners => _owners;

    /// <summary>The logs, by names for their files.</summary>
    public abstract IEnumerable<(string Name, string Text)> Logs { get; }

    /// <summary>Calls a command that must succeed.</summary>
    public static Reply Require(Link link, params string[] command) => link.Call(command) is var reply && !reply.IsError ? reply
        : Frames.IsRefusal("-" + reply.Text) ? throw new BrokenLinkException($"{link.Server} has refused {command[0]}: {reply.Text}")
        : throw new ViolationException($"{link.Server} has refused {string.Join(' ', command.Take(2))}: {reply.Text}");

    /// <summary>Starts the servers for the first time, and waits until they are healthy.</summary>
    public abstract void Create();

    /// <summary>Ends all servers, starts them on their files, and waits until they are healthy.</summary>
    public abstract void Restart();

    /// <summary>Changes users or options on all nodes.</summary>
    public abstract void Configure(params string[] command);

    /// <summary>Where a client connects for the keys of a slot.</summary>
    public abstract Endpoint Route(int slot, Identity client);

    public abstract void Dispose();

    public Link Open(Endpoint server, Identity client, Func<bool> wasDisturbed, ulong seed)
    {
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.AddRange(_authorities);
        var tls = new SslClientAuthenticationOptions { TargetHost = server.Host, CertificateChainPolicy = trust };
        return Link.Open(server, client.Address, tls, wasDisturbed, seed);
    }

    public Link OpenAsAdministrator(Endpoint server)
    {
        Link link = Open(server, Identity.Administrator, Faults.Watch(), seed: 0);
        try
        {
            Require(link, "AUTH", Secrets[0]);
            return link;
        }
        catch
        {
            link.Dispose();
            throw;
        }
    }

    /// <summary>Calls a command that must succeed. Only one thread at a time may use this, or what is built on it.</summary>
    public Reply Call(Endpoint server, params string[] command)
    {
        Link link = _kept is not null && _kept.Remove(server, out Link? kept) ? kept : OpenAsAdministrator(server);
        bool isKept = false;
        try
        {
            Reply reply = Require(link, command);
            isKept = _kept?.TryAdd(server, link) ?? false;
            return reply;
        }
        finally
        {
            if (!isKept) link.Dispose();
        }
    }

    public bool IsPrimary(Endpoint node) => Field(Call(node, "INFO", "replication").Text, "role") == "master";

    /// <summary>The node that a replica follows; null for a primary or a spare.</summary>
    /// <exception cref="BrokenLinkException">The node is down, or knows no primary at the moment.</exception>
    public Endpoint? PrimaryOf(Endpoint node)
    {
        string info = Call(node, "INFO", "replication").Text;
        if (Field(info, "role") == "master") return null;
        var primary = new Endpoint(Field(info, "master_host"), int.Parse(Field(info, "master_port")));
        return Nodes.Contains(primary) ? primary : throw new BrokenLinkException($"{node} names {primary} as its primary");
    }

    /// <summary>Waits for a condition, while nodes may be down. Meanwhile, the routes of the clients follow the primaries.</summary>
    public void Await(string what, Func<bool> isSo)
    {
        string lastFailure = "";
        bool Attempt(Func<bool> look)
        {
            try
            {
                return look();
            }
            catch (BrokenLinkException down)
            {
                lastFailure = down.Message;
                return false;
            }
        }

        _kept = [];
        try
        {
            // The routes are renewed after the condition, so that they are current when it holds.
            Patience.Until(() => Attempt(isSo) & Nodes.Any(node => Attempt(() => TryLearnOwners(node))), what, 2 * Patience.UsualMs,
                () => lastFailure);
        }
        finally
        {
            foreach (Link link in _kept.Values) link.Dispose();
            _kept = null;
        }
    }

    /// <summary>Waits until each replica has its link, and all nodes agree on the primaries.</summary>
    public void AwaitHealth() => Await("all nodes are healthy", () =>
    {
        string[] infos = [.. Nodes.Select(node => Call(node, "INFO", "replication", "persistence").Text)];
        if (infos.Any(static info => Field(info, "loading") != "0" || Field(info, "master_link_status") is not ("" or "up"))) return false;
        if (!IsSharded) return infos.Count(static info => Field(info, "role") == "master") == 1;
        Endpoint?[] first = OwnersAt(Nodes[0]);
        return Nodes.All(node => Field(Call(node, "CLUSTER", "INFO").Text, "cluster_state") == "ok" && OwnersAt(node).SequenceEqual(first))
            && first.Distinct().All(owner => owner is not null && PrimaryOf(owner) is null);
    });

    /// <summary>Waits until the servers can take a crash.</summary>
    public virtual void AwaitRedundancy()
    {
    }

    protected void Trust(string authorityFile)
    {
        _authorities = [];
        _authorities.ImportFromPemFile(authorityFile);
    }

    private static string Field(string info, string name) => ServerProcess.FieldOf(info, name);

    private bool TryLearnOwners(Endpoint node)
    {
        _owners = OwnersAt(node);
        return true;
    }

    private Endpoint?[] OwnersAt(Endpoint node)
    {
        var owners = new Endpoint?[SlotCount];
        if (!IsSharded)
        {
            Array.Fill(owners, PrimaryOf(node) ?? node);
            return owners;
        }

        foreach (IReadOnlyList<Reply> range in Call(node, "CLUSTER", "SLOTS").Elements.Select(static range => range.Elements))
        {
            var primary = new Endpoint(range[2].Elements[0].Text, (int)range[2].Elements[1].Integer);
            owners.AsSpan((int)range[0].Integer..((int)range[1].Integer + 1)).Fill(primary);
        }

        return owners;
    }
}
