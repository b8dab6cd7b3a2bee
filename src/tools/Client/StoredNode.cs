using System;
using System.Linq;

namespace Hexad.Client;

/// <summary>The beginning of a line of <c>nodes.conf</c>. It can be read even if the rest of the file is damaged.</summary>
/// <param name="Id">The id of the node.</param>
/// <param name="Host">Its address; empty if that is unknown.</param>
/// <param name="IsMyself">Whether the file is that node's.</param>
public sealed record StoredNode(string Id, string Host, bool IsMyself)
{
    /// <summary>Null unless the line is <c>ID ADDRESS:PORT@BUS-PORT,... FLAGS ...</c>.</summary>
    public static StoredNode? Parse(string line)
    {
        if (line.Split(' ', '@') is not [{ Length: 40 } id, var place, _, var flags, ..] || !id.All(char.IsAsciiHexDigit)) return null;
        return new StoredNode(id, place[..Math.Max(0, place.LastIndexOf(':'))], flags.StartsWith("myself", StringComparison.Ordinal));
    }
}
