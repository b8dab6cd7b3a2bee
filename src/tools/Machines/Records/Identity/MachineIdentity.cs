using System;
using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Security.Cryptography;
using System.Text;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What a machine knows of itself and of the others from its own files, also while no node answers.</summary>
internal sealed class MachineIdentity(MachineDirectory machine)
{
    private const int IdBytes = 8;

    /// <summary>A machine that release 0.6.0 has set up has its <see cref="PresumedId"/>.</summary>
    public string Id
    {
        get
        {
            string stored = Files.Exists(IdFile) ? Files.ReadAllText(IdFile).Trim() : "";
            if (stored.Length == 2 * IdBytes && stored.All(char.IsAsciiHexDigitLower)) return stored;
            // The address in the settings may have been edited since the nodes have run.
            return PresumedId(OwnNodes().Select(static node => node.Host).FirstOrDefault(JoinToken.IsAddress) ?? machine.Settings.Address);
        }
    }

    public string[] NodeIds => [.. OwnNodes().Select(static node => node.Id)];

    /// <summary>The last roster that its nodes have had.</summary>
    public Roster Roster => Roster.Parse(Files.Exists(RosterFile) ? Files.ReadAllText(RosterFile) : null);

    public string RosterFile => machine.PathOf("roster");

    /// <summary>Whether its cluster knows it under its present address.</summary>
    public bool IsRegistered => Roster.FindMember(Id)?.Address == machine.Settings.Address;

    private string IdFile => machine.PathOf("identity");

    /// <summary>Whether a roster still has this machine at a former address. Records may then mean another by its present one.</summary>
    public bool IsMovingIn(Roster roster) => roster.FindMember(Id) is { } own && own.Address != machine.Settings.Address;

    /// <summary>The id that a machine of release 0.6.0 gets at its upgrade. So the others know it beforehand.</summary>
    public string PresumedId(string address) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{machine.Settings.Cluster} {address}")).AsSpan(0, IdBytes));

    /// <summary>The address of a machine that is named by its address, its container's name, or the start of that; else null.</summary>
    public string? AddressOf(string? typed)
    {
        if (IPAddress.TryParse(typed, out IPAddress? address)) return $"{address}";
        string name = PeerList.Normalize(typed ?? "");
        return Roster.Members.Where(member => member.Name.Length > 0 && $"{member.Name}.".StartsWith($"{name}.", StringComparison.Ordinal))
            .ToArray() is [var only] ? only.Address : null;
    }

    /// <summary>Gives it an id that no machine has had.</summary>
    public void Create() => MachineDirectory.Write(IdFile, $"{Convert.ToHexStringLower(Ambient.RandomBytes(IdBytes))}\n");

    /// <summary>Stores a presumed id, which must happen before the nodes run at another address. It also mends a damaged id.</summary>
    public void Keep() => MachineDirectory.Write(IdFile, $"{(Roster.Find(Id) ?? OwnerOfKey())?.Id ?? Id}\n");

    public void Remember(Roster roster) => MachineDirectory.Write(RosterFile, roster.Encode());

    // Under another id, the machine would replace this member, and so revoke its own key.
    private KnownMachine? OwnerOfKey() =>
        MachineKey.Find(machine) is { } key && new SecretStore(machine).Read().PinOf(key.Public) is { } pin
            ? Roster.FindMember(pin.Id) : null;

    private IEnumerable<StoredNode> OwnNodes() =>
        Enumerable.Range(0, machine.Settings.NodeCount).SelectMany(machine.NodesKnownTo).Where(static node => node.IsMyself);
}
