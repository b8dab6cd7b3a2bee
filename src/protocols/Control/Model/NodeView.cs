using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Wire.Bus;

namespace Hexad.Control;

/// <summary>A line of CLUSTER NODES.</summary>
/// <param name="Id">The node id.</param>
/// <param name="Host">The address; empty if it is unknown.</param>
/// <param name="Port">The client port.</param>
/// <param name="BusPort">The bus port.</param>
/// <param name="Flags">myself, master, slave, fail?, fail, handshake, noaddr, nofailover, noflags.</param>
/// <param name="MasterId">The id of its primary; null for a primary.</param>
/// <param name="Epoch">The config epoch.</param>
/// <param name="Connected">Whether there is a bus connection to it.</param>
/// <param name="Slots">The slots that it serves.</param>
/// <param name="Migrating">Migrating slots with the ids of their targets; only in the line of the node itself.</param>
/// <param name="Importing">Importing slots with the ids of their sources; only in the line of the node itself.</param>
public sealed record NodeView(
    string Id,
    string Host,
    int Port,
    int BusPort,
    IReadOnlyList<string> Flags,
    string? MasterId,
    long Epoch,
    bool Connected,
    SlotSet Slots,
    IReadOnlyList<(int Slot, string Id)> Migrating,
    IReadOnlyList<(int Slot, string Id)> Importing)
{
    /// <summary>The host name that it announces; empty if there is none.</summary>
    public string Hostname { get; init; } = "";

    /// <summary>When the ping that it has not answered yet was sent, in Unix milliseconds; 0 if there is none.</summary>
    public long PingSentMs { get; init; }

    /// <summary>host:port.</summary>
    public string Address => $"{Host}:{Port}";

    /// <summary>Its host name or address, with its port; its id if it has no address.</summary>
    public string Name => Port == 0 ? Id : $"{(Hostname.Length > 0 ? Hostname : Host)}:{Port}";

    /// <summary>Whether this is the line of the node that sent the reply.</summary>
    public bool IsMyself => Has("myself");

    /// <summary>Whether it is a replica.</summary>
    public bool IsSlave => Has("slave");

    /// <summary>Whether the handshake is not complete. Until then, the id is a random one.</summary>
    public bool InHandshake => Has("handshake");

    /// <summary>Whether the node has failed, or has no address.</summary>
    public bool IsGone => Has("fail") || Has("noaddr");

    /// <summary>Whether <c>host:port</c> has its port, and its address or host name. The name may lack the last parts.</summary>
    public bool IsAt(string address) => address == Address || (address.EndsWith($":{Port}", StringComparison.Ordinal)
        && (Hostname + ".").StartsWith(address[..address.LastIndexOf(':')] + ".", StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether a flag is set.</summary>
    public bool Has(string flag) => Flags.Contains(flag);

    /// <summary>
    /// Parses the reply to CLUSTER NODES:
    /// <c>id host:port@busport[,hostname[,aux=value]*] flags master|- ping-sent pong-received epoch link slot…</c>, where a
    /// slot is a number, a range, or <c>[slot-&gt;-id]</c>, <c>[slot-&lt;-id]</c>. False if a line is invalid.
    /// </summary>
    public static bool TryParse(string text, out List<NodeView> nodes)
    {
        nodes = [];
        foreach (string line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (!TryParseLine(line.TrimEnd('\r'), out NodeView? node)) return false;
            nodes.Add(node!);
        }

        return true;
    }

    private static bool TryParseLine(string line, out NodeView? node)
    {
        node = null;
        string[] fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (fields.Length < 8 || !TryParseAddress(fields[1], out string host, out int port, out int busPort)) return false;
        if (!long.TryParse(fields[6], NumberStyles.None, CultureInfo.InvariantCulture, out long epoch)) return false;
        var slots = new SlotSet();
        var migrating = new List<(int, string)>();
        var importing = new List<(int, string)>();
        for (int i = 8; i < fields.Length; i++)
        {
            if (!TryParseSlots(fields[i], slots, migrating, importing)) return false;
        }

        node = new NodeView(
            fields[0], host, port, busPort, fields[2].Split(','), fields[3] == "-" ? null : fields[3], epoch, fields[7] == "connected",
                slots, migrating, importing)
        {
            Hostname = fields[1].Split(',') is [_, var name, ..] ? name : "",
            PingSentMs = InfoFields.NumberIn(fields[4]) ?? 0,
        };
        return true;
    }

    private static bool TryParseAddress(string text, out string host, out int port, out int busPort)
    {
        (host, port, busPort) = ("", 0, 0);
        int comma = text.IndexOf(',');
        if (comma >= 0) text = text[..comma];
        int at = text.IndexOf('@');
        if (at >= 0)
        {
            busPort = (int)(InfoFields.NumberIn(text[(at + 1)..]) ?? 0);
            text = text[..at];
        }

        int colon = text.LastIndexOf(':');
        if (colon < 0) return false;
        host = text[..colon];
        port = (int)(InfoFields.NumberIn(text[(colon + 1)..]) ?? 0);
        // Before version 4, there was no bus port in the line: it was always the client port plus 10000.
        if (busPort == 0) busPort = port + Layout.BusPortOffset;
        return true;
    }

    private static bool TryParseSlots(
        string word, SlotSet slots, List<(int Slot, string Id)> migrating, List<(int Slot, string Id)> importing)
    {
        if (word[0] == '[')
        {
            int arrow = word.IndexOf("-<-", StringComparison.Ordinal);
            bool incoming = arrow > 0;
            if (!incoming) arrow = word.IndexOf("->-", StringComparison.Ordinal);
            if (arrow < 0 || !int.TryParse(word.AsSpan(1, arrow - 1), out int open)) return false;
            (incoming ? importing : migrating).Add((open, word[(arrow + 3)..].TrimEnd(']')));
            return true;
        }

        int dash = word.IndexOf('-');
        if (!int.TryParse(dash < 0 ? word : word[..dash], out int first)) return false;
        int last = first;
        if (dash >= 0 && !int.TryParse(word[(dash + 1)..], out last)) return false;
        if (first < 0 || last >= Layout.SlotCount || first > last) return false;
        slots.AddRange(first, last);
        return true;
    }
}
