using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Transfer;

/// <summary>The primaries of a server or a cluster that gets an export, and their limits.</summary>
internal sealed class TargetServer : IDisposable
{
    // The defaults of Redis, for a server without CONFIG.
    private const long DefaultBulkBytes = 512L << 20, DefaultQueryBytes = 1L << 30;

    // The query buffer also has the beginning of the next command.
    private const int QuerySlackBytes = 64 << 10;

    private readonly Credentials _login;
    private readonly List<TargetPrimary> _primaries = [];
    private readonly TargetPrimary?[] _owners = new TargetPrimary?[SlotIndex.Count];
    private readonly Dictionary<int, bool> _hasDatabase = [];

    // Only Hexad has any.
    private KeyGroups _groups = KeyGroups.None;

    public TargetServer(Endpoint address, Credentials login)
    {
        (Address, _login) = (address, login);
        try
        {
            FindPrimaries();
            // The nodes of a cluster differ during an upgrade.
            Software = _primaries.Select(SoftwareOf).MinBy(static software => software.Release)!;
            MaxValueBytes = _primaries.Min(static primary => Math.Min(Option(primary, "proto-max-bulk-len") ?? DefaultBulkBytes,
                (Option(primary, "client-query-buffer-limit") ?? DefaultQueryBytes) - QuerySlackBytes));
            KeyCount = _primaries.Sum(static it => InfoText.Databases(it.Info).Sum(number => InfoText.KeyCount(it.Info, number, "keys")));
        }
        catch (Exception e) when (e is ImportException or ConnectionException)
        {
            Dispose();
            throw;
        }
    }

    public Endpoint Address { get; }

    public IReadOnlyList<TargetPrimary> Primaries => _primaries;

    public TargetSoftware Software { get; }

    public bool IsCluster { get; private set; }

    /// <summary>The length of the largest payload that it takes.</summary>
    public long MaxValueBytes { get; }

    /// <summary>The number of its keys before the export.</summary>
    public long KeyCount { get; }

    public TargetPrimary OwnerOf(ReadOnlySpan<byte> key) => IsCluster ? _owners[_groups.SlotOf(key).Value]! : _primaries[0];

    public bool HasDatabase(int database) => _hasDatabase.TryGetValue(database, out bool isKnown) ? isKnown
        : _hasDatabase[database] = _primaries.TrueForAll(primary => primary.TrySelect(database));

    /// <summary>Whether it is a cluster of Hexad with this node, behind whichever port.</summary>
    public bool HasNode(string id)
    {
        using var entrance = new TargetPrimary(Address, _login);
        // A single shard shows its nodes only to such a client.
        entrance.Call("CLIENT CAPA cluster");
        return entrance.Call("CLUSTER NODES").Text.Contains(id, StringComparison.Ordinal);
    }

    public void Flush() => _primaries.ForEach(static primary => primary.Flush());

    public void Dispose() => _primaries.ForEach(static primary => primary.Dispose());

    private static TargetSoftware SoftwareOf(TargetPrimary primary) => TargetSoftware.Of(primary.Info, command => Knows(primary, command));

    // A login may lack COMMAND. Each of these commands needs arguments, and a server checks its name before them.
    private static bool Knows(TargetPrimary primary, string command) => primary.Call($"COMMAND INFO {command}") is { IsError: false } info
        ? info.Elements is [{ IsNull: false }] : !primary.Call(command).StartsWith("ERR unknown command"u8);

    private static long? Option(TargetPrimary primary, string name) =>
        primary.Call($"CONFIG GET {name}").Elements is [_, var value] ? CNumber.Integer(value.Text) : null;

    private void FindPrimaries()
    {
        using var entrance = new TargetPrimary(Address, _login);
        if (InfoText.Field(entrance.Info, "hexad_version") is not null && StandbyGuard.IsStandby(entrance.Call("INFO standby facts").Text))
            throw new ImportException($"{Address} is a standby. Name the side that accepts writes.");
        IsCluster = InfoText.Number(entrance.Info, "cluster_enabled") == 1;
        if (!IsCluster)
        {
            if (InfoText.Field(entrance.Info, "role") != "master")
                throw new ImportException($"{Address} is a replica or a sentinel. Name the primary.");
            _primaries.Add(new TargetPrimary(Address, _login));
            return;
        }

        _groups = new GroupState(new(entrance.Info)).Groups;
        Reply ranges = entrance.Call("CLUSTER SLOTS");
        if (ranges.IsError) throw new ImportException($"{Address} refuses CLUSTER SLOTS: {ranges.Text.TrimEnd('.')}.");
        foreach (Reply range in ranges.Elements)
        {
            if (range.Elements is not [{ Integer: >= 0 } first, { Integer: < SlotIndex.Count } last, { Elements: [_, _, ..] } node, ..])
                throw new ImportException($"The reply of {Address} to CLUSTER SLOTS is malformed.");
            string host = node.Elements[0].Text;
            var address = new Endpoint(host is "" or "?" ? Address.Host : host, (int)node.Elements[1].Integer);
            TargetPrimary? owner = _primaries.Find(known => known.Address == address);
            if (owner is null) _primaries.Add(owner = new TargetPrimary(address, _login));
            for (long slot = first.Integer; slot <= last.Integer; slot++) _owners[slot] = owner;
        }

        if (Array.IndexOf(_owners, null) is >= 0 and int missing)
            throw new ImportException($"The cluster of {Address} has no primary for slot {missing}.");
    }
}
