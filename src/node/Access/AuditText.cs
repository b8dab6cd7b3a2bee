using System.Linq;
using Hexad.Serving;

namespace Hexad.Access;

/// <summary>The lines of the log that say who has changed access to the node. They never have rules, since those have passwords.</summary>
public static class AuditText
{
    /// <summary>The line for what a client has done.</summary>
    public static string Of(string action, Session client) =>
        $"Audit: {action}, by {NameOf(client.User?.Name ?? UserTable.DefaultName)} from {client.PeerText}";

    /// <summary>The line for what a standby has repeated.</summary>
    public static string OfSource(string action) => $"Audit: {action}, as the source of this standby has";

    /// <summary>The action of creating or changing a user.</summary>
    public static string Set(string user) => $"set the user {NameOf(user)}";

    /// <summary>The action of deleting a user.</summary>
    public static string Deleted(string user) => $"deleted the user {NameOf(user)}";

    /// <summary>A name in quotes, without characters that could forge a line or control a terminal.</summary>
    public static string NameOf(string user) =>
        $"'{string.Concat(user.Select(static c => c is > ' ' and <= '~' and not ('\'' or '\\') ? $"{c}" : $"\\x{(int)c:x2}"))}'";
}
