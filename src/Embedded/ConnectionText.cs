using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Embedded;

/// <summary>Connection strings for StackExchange.Redis, which others read as well.</summary>
internal static class ConnectionText
{
    /// <summary>Names the nodes that serve, or all if none does. A client may wait for a dead one until its connect timeout.</summary>
    internal static string Of(IReadOnlyList<HexadNode> nodes, string? password)
    {
        if (password?.Contains(',') is true)
        {
            throw new InvalidOperationException("A connection string cannot hold a password with a comma. Choose another password, or "
                + "give the client the addresses of the nodes and the password separately.");
        }

        HexadNode[] serving = [.. nodes.Where(static node => node.IsRunning && !node.IsPaused)];
        IEnumerable<string> addresses = (serving.Length > 0 ? serving : nodes)
            .Select(static node => $"{node.Host}:{node.PrimaryPort ?? node.Port}");
        return string.Join(',', addresses) + (password is null ? "" : ",password=" + password);
    }
}
