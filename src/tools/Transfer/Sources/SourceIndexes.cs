using System;
using System.IO;
using System.Text;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>Reads the definitions of search from a running server: from Hexad's list, the head of a snapshot, or FT.INFO.</summary>
internal static class SourceIndexes
{
    private const int SnapshotTimeoutMs = 120_000;

    /// <summary>The commands that create them. It warns of those that it cannot read.</summary>
    public static Reply Read(ClusterNode source, Credentials login, ClusterLog log)
    {
        if (source.TryRequest(out Reply commands, out _, "FT._DEFINITIONS")) return commands;
        if (!SearchDefinitions.AreOn(source)) return Reply.Null();
        try
        {
            using var server = new ScratchServer(databases: 1, log, HeadOfDump(source.Endpoint, login, log));
            return server.Call("FT._DEFINITIONS");
        }
        catch (Exception e) when (e is ConnectionException or IOException or InvalidDataException or ImportException)
        {
            log.Warn($"*** The search indexes are not taken from a snapshot ({e.Message}). {DescribedIndexes.Limits}");
            return DescribedIndexes.Rebuild(source, log, text => log.Warn($"*** {text}"));
        }
    }

    // The reply to SYNC is a line with the length or the mark of the file, after any number of empty ones.
    private static byte[] HeadOfDump(Endpoint endpoint, Credentials login, ClusterLog log)
    {
        using ClusterNode source = ClusterNode.Connect(endpoint, log, login) ?? throw new IOException("the server does not answer");
        source.SetTimeout(SnapshotTimeoutMs);
        source.Connection.Raw("SYNC\r\n"u8);
        var line = new StringBuilder();
        for (char next; (next = (char)source.Connection.ReadRaw(1)[0]) != '\n' || line.Length == 0;)
            if (next is not ('\r' or '\n')) line.Append(next);
        if (line[0] != '$') throw new IOException($"SYNC has failed: {line.ToString()[1..]}");
        return RdbHead.Read(() => source.Connection.ReadRaw(DumpFacts.PieceBytes).ToArray(), out string fault)?.File
            ?? throw new InvalidDataException(fault);
    }
}
