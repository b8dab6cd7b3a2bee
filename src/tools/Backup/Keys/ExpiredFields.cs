using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>
/// Removes the hash fields of a <see cref="DumpServer"/> that have expired by the clock of a cluster. A hash without any other becomes an
/// expired key, which overwrites nothing.
/// </summary>
internal sealed class ExpiredFields(ClusterNode server, ClusterClock clock)
{
    private const int HashesAtOnce = 50;

    /// <summary>Takes the server's INFO keyspace; false after an error, which is printed.</summary>
    public bool Remove(string keyspace) => server.Ask(out Reply contents, "DEBUG", "DUMP-CONTENTS")
        && (contents.Find("expiring-fields")!.Integer == 0 || InfoText.Databases(keyspace)
            .TrueForAll(database => server.InDatabase(database, () => KeyScan.Run(server, RemoveFromPage, "TYPE", "hash"))));

    private static byte[] Word(object text) => Encoding.ASCII.GetBytes($"{text}");

    // A plain listpack has no deadlines.
    private bool RemoveFromPage(byte[][] keys) =>
        server.CallAll([.. keys.Select(static key => (byte[][])[Word("OBJECT"), Word("ENCODING"), key])]) is { } encodings
        && keys.Where((_, i) => encodings[i].Text != "listpack").Chunk(HashesAtOnce).All(RemoveFrom);

    private bool RemoveFrom(byte[][] keys)
    {
        if (server.CallAll([.. keys.Select(static key => (byte[][])[Word("HKEYS"), key])]) is not { } names) return false;
        List<byte[][]> fields = names.ConvertAll(static reply => reply.Elements.Select(static name => name.Bytes).ToArray()), removals = [];
        if (server.CallAll([.. keys.Zip(fields, static (key, own) =>
            (byte[][])[Word("HPEXPIRETIME"), key, Word("FIELDS"), Word(own.Length), .. own])]) is not { } deadlines) return false;
        foreach ((byte[] key, byte[][] own, Reply times) in keys.Zip(fields, deadlines))
        {
            byte[][] expired = [.. own.Where((_, i) => clock.HasPassed(times.Elements[i].Integer))];
            if (expired.Length == own.Length) removals.Add([Word("PEXPIREAT"), key, times.Elements[0].Bytes]);
            else if (expired.Length > 0) removals.Add([Word("HDEL"), key, .. expired]);
        }

        return server.CallAll(removals) is not null;
    }
}
