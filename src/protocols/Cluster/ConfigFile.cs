using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>Why a nodes.conf is not taken.</summary>
public enum ConfigFault
{
    /// <summary>It is taken.</summary>
    None,

    /// <summary>There is nothing in it: as if there were no file.</summary>
    Empty,

    /// <summary>It does not end with the complete line of variables: the end is missing.</summary>
    Torn,

    /// <summary>A line is not what it should be.</summary>
    Corrupt,

    /// <summary>No line says "myself", or two do.</summary>
    NoMyself,
}

/// <summary>
/// nodes.conf: what this node must not forget. One line a node as in <see cref="NodeText"/>, then
///
///     vars currentEpoch N [votedFor PRIMARY:REPLICA]... [pledged CLAIMANT:EPOCH:SLOTS]...
///          [giving TARGET:SLOTS] [taken SOURCE:EPOCH:SLOTS] [votersPromised EPOCH] [voters EPOCH:NODES[:NODES]]
///          [formerSlots SLOTS] [history ID] [durableSlots SLOTS] [generations RANGES] [endedGenerations RANGES]
///          [singleShard LAYOUT] [zones ZONES] [keyGroups STATUS] [settings shared] lastVoteEpoch M
///
/// as the last line, with the votes whose result is not known (<see cref="Succession"/>,
/// <see cref="Pledges"/>, <see cref="SlotTransfer"/>), the list of voters (<see cref="VoterChange"/>), and what the data files may be too
/// old to know (<see cref="FormerSlots"/>, <see cref="Comeback"/>). The last line proves that the file is whole: a file without it, or cut
/// within it, is refused, since a node that starts with half of its memory could vote twice in an epoch. Redis 7.0 and 7.2 read what is
/// written here, unless the node holds a record of a durable shard: then a first line keeps out every program that does not know records.
/// So does the line of the key groups (<see cref="GroupMembership"/>).
/// </summary>
internal static class ConfigFile
{
    // Older releases print the line that they refuse.
    private const string RecordsLine = "durable-shards This node holds records. Switch durability off before a downgrade";

    /// <summary>The file's text.</summary>
    public static string Write(ClusterState state)
    {
        state.FormerSlots.NoteOwn();
        string history = state.OwnHistory.IsNone ? "" : $" history {state.OwnHistory}";
        return (state.Records.HoldsRecords ? RecordsLine + "\n" : "") + state.KeyGroups.DescribeLine() + NodeText.ForConfigFile(state) +
            $"vars currentEpoch {state.CurrentEpoch}{UnsettledVotes(state)}{state.Pledges.Describe()}{state.Transfer.Describe()}" +
            $"{state.VoterChange.Describe()}{state.FormerSlots.Describe()}{history}{state.DurableSlots.Describe()}" +
            $"{state.SingleShard.Describe()}{ZoneText.Describe(state.Nodes)}{state.KeyGroups.DescribeVersion()}" +
            $"{(state.SharesSettings ? " settings shared" : "")} lastVoteEpoch {state.LastVoteEpoch}\n";
    }

    private static string UnsettledVotes(ClusterState state)
    {
        string votes = "";
        foreach (ClusterNode voter in state.Nodes.Each)
            if (Succession.MayBeReplaced(state, voter)) votes += $" votedFor {voter.Id}:{voter.VotedFor}";
        return votes;
    }

    /// <summary>Fills an empty state from the text, which has one character for each byte of the file.</summary>
    public static ConfigFault Load(string text, ClusterState state, out string badLine)
    {
        badLine = "";
        if (text.Length == 0) return ConfigFault.Empty;
        text = TextFile.ReadAsLatin1(Encoding.Latin1.GetBytes(text));
        string[] lines = text.TrimEnd(' ', '\t', '\r', '\n').Split('\n');
        bool endsInWord = text.Length > 0 && !char.IsWhiteSpace(text[^1]);
        if (!IsWhole(lines[^1], endsInWord)) return ConfigFault.Torn;
        var loader = new Loader(state);
        foreach (string line in lines)
        {
            if (line.Length == 0) continue;
            badLine = line;
            string[] arguments = Fields(line);
            if (arguments is ["durable-shards", ..])
            {
                state.Records.Loaded();
                continue;
            }

            bool good = arguments is [GroupMembership.LineName, var status, ..] ? state.KeyGroups.TryLoad(status)
                : arguments.Length == 0 || (arguments[0] == "vars" ? loader.TakeVariables(arguments) : loader.TakeNode(arguments));
            if (!good) return ConfigFault.Corrupt;
        }

        badLine = "";
        if (!loader.FoundMyself) return ConfigFault.NoMyself;
        state.FormerSlots.NoteOwn();
        state.CurrentEpoch = Math.Max(state.LastVoteEpoch, state.Nodes.MaxEpoch(state.CurrentEpoch));
        // Without a line end, the last number may have lost digits. If a longer one is possible, this node does not vote in this epoch.
        if (endsInWord && state.LastVoteEpoch > 0 && state.LastVoteEpoch <= state.CurrentEpoch / 10)
            state.LastVoteEpoch = state.CurrentEpoch;
        return ConfigFault.None;
    }

    /// <summary>Whether the last line is a complete line of variables. Editors may drop its line end.</summary>
    private static bool IsWhole(string line, bool endsInWord)
    {
        string[] arguments = Fields(line);
        if (endsInWord && arguments is not [.., "lastVoteEpoch", _]) return false;
        return arguments.Length >= 5 && arguments.Length % 2 == 1 && arguments[0] == "vars"
            && Array.IndexOf(arguments, "currentEpoch") > 0 && Array.IndexOf(arguments, "lastVoteEpoch") > 0;
    }

    private static string[] Fields(string line) => line.Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);

    private sealed class Loader(ClusterState state)
    {
        private readonly HashSet<ClusterNode> _withShard = [];

        public bool FoundMyself { get; private set; }

        public bool TakeVariables(string[] arguments)
        {
            if (arguments.Length % 2 == 0) return false;
            for (int i = 1; i < arguments.Length; i += 2)
            {
                if (arguments[i] == "votedFor" && !TakeVote(arguments[i + 1])) return false;
                if (arguments[i] == "pledged" && !state.Pledges.TryLoad(arguments[i + 1])) return false;
                if (arguments[i] == "taken" && !state.Transfer.TryLoadTaken(arguments[i + 1])) return false;
                if (arguments[i] == "giving" && !state.Transfer.TryLoad(arguments[i + 1])) return false;
                if (arguments[i] == "voters" && !state.VoterChange.TryLoad(arguments[i + 1])) return false;
                if (arguments[i] == "votersPromised" && !state.VoterChange.TryLoadPromise(arguments[i + 1])) return false;
                if (arguments[i] == "formerSlots" && !state.FormerSlots.TryLoad(arguments[i + 1])) return false;
                if (arguments[i] == "durableSlots" && !state.DurableSlots.TryLoad(arguments[i + 1])) return false;
                if (arguments[i] == "generations" && !state.DurableSlots.TryLoadGenerations(arguments[i + 1])) return false;
                if (arguments[i] == "endedGenerations" && !state.DurableSlots.TryLoadEnded(arguments[i + 1])) return false;
                if (arguments[i] == "singleShard" && !state.SingleShard.TryLoad(arguments[i + 1])) return false;
                if (!state.KeyGroups.TryLoad(arguments[i], arguments[i + 1])) return false;
                if (arguments[i] == "zones" && !ZoneText.TryLoad(arguments[i + 1], state.Nodes)) return false;
                if (arguments[i] == "history" && !TakeHistory(arguments[i + 1])) return false;
                if (arguments[i] == "settings") state.SharesSettings = true;
                if (arguments[i] is not ("currentEpoch" or "lastVoteEpoch")) continue;
                if (!ulong.TryParse(arguments[i + 1], NumberStyles.None, CultureInfo.InvariantCulture, out ulong value)) return false;
                if (arguments[i] == "currentEpoch") state.CurrentEpoch = value;
                else state.LastVoteEpoch = value;
            }

            return true;
        }

        private bool TakeHistory(string text)
        {
            if (!HexId.TryParse(text, out HexId id)) return false;
            state.OwnHistory = new ReplicationId(id);
            return true;
        }

        private bool TakeVote(string text)
        {
            string[] ids = text.Split(':');
            if (ids.Length != 2 || !HexId.TryParse(ids[0], out HexId primary) || !HexId.TryParse(ids[1], out HexId replica)) return false;
            if (state.Nodes.Find(new NodeId(primary)) is { } replaced)
                (replaced.VotedAt, replaced.VotedFor) = (state.Now, new NodeId(replica));
            return true;
        }

        /// <summary>id address flags primary ping pong epoch link slots...</summary>
        public bool TakeNode(string[] arguments)
        {
            if (arguments.Length < 8 || !TryNode(arguments[0], out ClusterNode? node)) return false;
            if (!TakeAddress(node, arguments[1]) || !TakeFlags(node, arguments[2]) || !TakePrimary(node, arguments[3])) return false;
            if (!long.TryParse(arguments[4], out long ping) || !long.TryParse(arguments[5], out long pong)) return false;
            if (!ulong.TryParse(arguments[6], NumberStyles.None, CultureInfo.InvariantCulture, out ulong epoch)) return false;
            if (ping != 0) node.PingSent = state.Now;
            if (pong != 0) node.PongReceived = state.Now;
            node.ConfigEpoch = node is { IsReplica: true, Primary: not null } ? 0 : epoch;
            for (int i = 8; i < arguments.Length; i++)
            {
                if (!(arguments[i][0] == '[' ? TakeMove(arguments[i]) : TakeSlots(node, arguments[i]))) return false;
            }

            return true;
        }

        private bool TryNode(string text, out ClusterNode node)
        {
            node = state.Myself;
            if (!HexId.TryParse(text, out HexId id) || id.IsNone) return false;
            if (state.Nodes.Find(new NodeId(id)) is { } known)
            {
                node = known;
                return true;
            }

            node = new ClusterNode(new NodeId(id), NodeFlags.None, state.Now) { ShardId = state.SeededRandom.Id() };
            node.DataReceived = state.Now;
            state.Nodes.Add(node);
            return true;
        }

        private bool TakeAddress(ClusterNode node, string text)
        {
            string[] parts = text.Split(',');
            if (parts.Length > 1) node.Announced = node.Announced with { Hostname = parts[1] };
            bool tcpGiven = false, tlsGiven = false;
            for (int i = 2; i < parts.Length; i++)
            {
                string[] pair = parts[i].Split('=');
                if (pair.Length != 2 || !TakeAux(node, pair[0], pair[1])) return false;
                tcpGiven |= pair[0] == "tcp-port";
                tlsGiven |= pair[0] == "tls-port";
            }

            int colon = parts[0].LastIndexOf(':');
            if (colon < 0) return false;
            node.Address = parts[0][..colon];
            string[] ports = parts[0][(colon + 1)..].Split('@');
            if (ports.Length > 2 || !TryPort(ports[0], out int port)) return false;
            bool isTls = tcpGiven || (!tlsGiven && state.Options.TlsCluster);
            if (isTls) node.TlsPort = port;
            else node.Port = port;
            int busPort = node.ClusterPort(state.Options.TlsCluster) + 10_000;
            if (ports.Length == 2 && !TryPort(ports[1], out busPort)) return false;
            node.BusPort = busPort;
            return true;
        }

        private bool TakeAux(ClusterNode node, string name, string value)
        {
            int port;
            switch (name)
            {
                case "shard-id":
                    if (!HexId.TryParse(value, out HexId shard)) return false;
                    node.ShardId = shard;
                    _withShard.Add(node);
                    return true;
                case "nodename":
                    node.Announced = node.Announced with { HumanName = value };
                    return true;
                case "machine":
                    node.Announced = node.Announced with { Machine = value };
                    return true;
                case "availability-zone":
                    node.Announced = node.Announced with { Zone = ZoneText.Decode(value) ?? "" };
                    return true;
                case "client-ipv4":
                    node.Announced = node.Announced with { ClientAddressV4 = value };
                    return AddressText.IsIpV4(value);
                case "client-ipv6":
                    node.Announced = node.Announced with { ClientAddressV6 = value };
                    return AddressText.IsIpV6(value);
                case "client-tcp-port":
                    if (!TryPort(value, out port)) return false;
                    node.Announced = node.Announced with { ClientPort = port };
                    return true;
                case "client-tls-port":
                    if (!TryPort(value, out port)) return false;
                    node.Announced = node.Announced with { ClientTlsPort = port };
                    return true;
                case "tcp-port":
                    if (!TryPort(value, out port)) return false;
                    node.Port = port;
                    return true;
                case "tls-port":
                    if (!TryPort(value, out port)) return false;
                    node.TlsPort = port;
                    return true;
                default:
                    // Newer servers write fields that we have no use for; their file starts here all the same.
                    return name.Length > 0;
            }
        }

        private bool TakeFlags(ClusterNode node, string text)
        {
            foreach (string name in text.Split(','))
            {
                if (!NodeText.TryFlag(name, out NodeFlags flag)) return false;
                // What was true when the file was written may not be now: a failure has to be agreed on again.
                if (flag == NodeFlags.Failed) flag = NodeFlags.Suspected;
                if (flag == NodeFlags.Myself)
                {
                    if (FoundMyself) return false;
                    FoundMyself = true;
                    state.Myself = node;
                    state.Slots.Myself = node;
                }

                node.Set(flag);
            }

            return !(node.IsPrimary && node.IsReplica);
        }

        private bool TakePrimary(ClusterNode node, string text)
        {
            if (text[0] == '-') return true;
            if (!TryNode(text, out ClusterNode? primary) || primary == node) return false;
            if (!_withShard.Contains(node)) node.ShardId = primary.ShardId;
            node.Primary = primary;
            primary.AddReplica(node);
            return true;
        }

        private bool TakeSlots(ClusterNode node, string text)
        {
            int dash = text.IndexOf('-');
            string first = dash < 0 ? text : text[..dash];
            string last = dash < 0 ? text : text[(dash + 1)..];
            if (!TrySlot(first, out int start) || !TrySlot(last, out int stop)) return false;
            for (; start <= stop; start++) state.Slots.Assign(start, node);
            return true;
        }

        /// <summary>"[slot->-id]" for a slot that goes there, "[slot-&lt;-id]" for one that comes from there.</summary>
        private bool TakeMove(string text)
        {
            int dash = text.IndexOf('-');
            if (dash < 2 || text.Length != dash + 3 + HexId.TextLength + 1 || text[^1] != ']') return false;
            if (!TrySlot(text[1..dash], out int slot) || !TryNode(text[(dash + 3)..^1], out ClusterNode? peer)) return false;
            if (text[dash + 1] == '>') state.Slots.SetMigrating(slot, peer);
            else state.Slots.SetImporting(slot, peer);
            return true;
        }

        private static bool TrySlot(string text, out int slot) =>
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out slot) && slot < SlotIndex.Count;

        private static bool TryPort(string text, out int port) =>
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out port) && port <= 65535;
    }
}
